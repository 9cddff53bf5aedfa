//! Lets a person at a terminal answer the questions about a file, correct how it is read, and confirm its plan, before
//! anything is sent.

use http_api::json::PreviewRow;
use import_plan::words::quoted;
use item_files::{Code, Faults, Outline, Remedy, field_names};
use money::Currency;

use super::{
    answers::Answers,
    planning::{self, Keep, Plan, Trial},
    questions::{described, mark, print_notes},
    reading::{FIRST_COLUMNS, describe},
    source::Source,
};
use crate::{
    cli::Import,
    command_line::CommandLine,
    failure::Failure,
    http::{Store, StoreRequest},
    key,
    output::note,
    prompt,
};

/// How many of the resulting changes are shown.
const FIRST_ROWS: usize = 5;
/// The letters that choose an answer. `n`, `q` and `y` end the dialogue.
const LETTERS: &str = "abcdefghijklmoprstuvwxz";

const HINT: &str = "to say what columns mean, type for example: 1=sku 2=title 3=price 4=quantity 5=none\n\
                    for other meanings, sheets, the header and headings, type ?";

const HELP: &str = "\
2=title           gives column 2 a meaning; 2=none skips the column. A line can have several
2=option          column 2 tells variants apart, as a size does; rows without a title then continue the row above
2=attribute       column 2 is kept as a text about the item; option:NAME and attribute:NAME choose the name
2=quantity:north  column 2 is the stock of the location north
sheets all        reads all sheets with a similar header; sheet NAME reads one
header 3          the header is in line 3; header none: the first row is an item
headings 2,5-6    these lines are headings, not items; headings groups: all rows that have just one cell;
                  headings SHEET!4: a line of a further sheet; headings none: no row is a heading
existing update   and likewise any other option of catalogctl import
columns           lists all columns
undo              takes back the last correction
Enter             reads the file again
y                 imports the file
n                 stops, and changes nothing
topic is the category, quantity is the stock, and cost is the price in minor units. All meanings:";

/// Returns the plan that the person has confirmed, or that needs no confirmation. The arguments are those with the
/// person's answers, if there was anything to ask.
pub async fn confirm(store: &Store, source: &mut Source, args: &Import) -> Result<(Trial, Option<Import>), Failure> {
    let mut history = vec![Answers { command: CommandLine::of_this_process() }];
    // The name of the file may not be Unicode.
    let parse = |answers: &Answers| Ok::<_, String>(Import { file: args.file.clone(), ..answers.parse()? });
    let mut last_outline = Outline::default();
    let mut has_asked = false;
    loop {
        let answers = history.last().expect("the first is never taken back").clone();
        source.reopen_if_replaced(&args.file)?;
        let digest = source.digest()?;
        let answered = parse(&answers).map_err(Failure::usage)?;
        let trial = planning::trial(store, source, &answered, Keep::Requests).await?;
        let only_adds = trial.result.as_ref().is_ok_and(|plan| plan.report.overview.updated == 0);
        if only_adds && !trial.outline.needs_review && !has_asked {
            return Ok((trial, None));
        }
        has_asked = true;
        // After a correction that makes the file unreadable, further corrections refer to the reading before it.
        if !trial.outline.columns.is_empty() {
            last_outline = trial.outline.clone();
        }
        let offered = show(&source.name, &trial);
        loop {
            let typed = prompt::line(if trial.result.is_ok() {
                "import it like this? [y/n]"
            } else {
                "your answer, or n to stop:"
            });
            let mut next = answers.clone();
            let corrected = match typed.as_deref().map_or("n".to_owned(), str::to_lowercase).as_str() {
                "n" | "no" | "q" | "quit" if history.len() == 1 => return Err(Failure::refused("nothing was changed")),
                "n" | "no" | "q" | "quit" => {
                    let command = answers.command;
                    return Err(Failure::refused(format_args!(
                        "nothing was changed; to continue from here, run:\n  {command}"
                    )));
                }
                "y" | "yes" if trial.result.is_ok() => {
                    source.reopen_if_replaced(&args.file)?;
                    if source.digest()? != digest {
                        note(format_args!("{} has changed, so nothing was imported yet: check it again", source.name));
                        break;
                    }
                    let confirmed = Import { answered: Some(Box::new(answers.command)), ..answered };
                    let command = confirmed.repetition().expect("it has answers");
                    note(format_args!("to repeat this import without questions, or to continue it, run:\n  {command}"));
                    return Ok((trial, Some(confirmed)));
                }
                "y" | "yes" => {
                    Err("the file cannot be imported yet: answer or correct what is listed above".to_owned())
                }
                "?" | "help" => Err(format!("{HELP}\n{}", field_names().collect::<Vec<_>>().join(", "))),
                "columns" => Err(describe(&source.name, &last_outline, usize::MAX)),
                "" => break,
                "undo" if history.len() == 1 => Err("there is no correction to take back".to_owned()),
                "undo" => {
                    history.pop();
                    break;
                }
                word if word.starts_with("currency ") && lacks_currency(&trial) => {
                    match set_currency(store, word).await {
                        Ok(()) => break,
                        Err(why) => Err(why),
                    }
                }
                word => match LETTERS.chars().zip(&offered).find(|(letter, _)| word == letter.to_string()) {
                    Some((_, remedy)) => {
                        next.take(remedy, &last_outline);
                        Ok(())
                    }
                    None => next.correct(&typed.unwrap_or_default(), &last_outline),
                },
            };
            match corrected.and_then(|()| parse(&next)) {
                Ok(_) => {
                    history.push(next);
                    break;
                }
                Err(text) => note(text),
            }
        }
    }
}

/// Prints the plan or the questions, after the reading if that is in doubt. Returns the answers in the order of their
/// letters.
fn show(name: &str, trial: &Trial) -> Vec<Remedy> {
    let questions = trial.result.as_ref().err().map_or(&[][..], |inquiry| &inquiry.questions);
    let is_about_reading = |question: &Faults| {
        matches!(question.code, Code::Sheets | Code::Headings | Code::NoMeanings | Code::Column | Code::Identical)
    };
    let shows_reading =
        !trial.outline.columns.is_empty() && (trial.outline.needs_review || questions.iter().any(is_about_reading));
    note("");
    if shows_reading {
        note(describe(name, &trial.outline, FIRST_COLUMNS));
    }
    let mut offered = Vec::new();
    for question in questions {
        note(question.lines_in(name, &trial.outline.places));
        for (remedy, letter) in question.remedies.iter().zip(LETTERS.chars().skip(offered.len())) {
            note(format_args!("  {letter}) {}{}", described(remedy), mark(remedy)));
            offered.push(remedy.clone());
        }
        if question.code == Code::Currency {
            note(format_args!(
                "  to set the store's currency, type: currency {}",
                question.needed_currency.unwrap_or("CODE")
            ));
        }
    }
    if let Ok(plan) = &trial.result {
        print_notes(name, &trial.notes, &trial.outline.places, true);
        show_plan(plan);
    }
    if shows_reading {
        note(HINT);
    }
    offered
}

fn show_plan(plan: &Plan) {
    let report = &plan.report;
    for PreviewRow { action, title, detail, .. } in report.first_rows.iter().take(FIRST_ROWS) {
        note(format_args!("{action} {}: {detail}", quoted(title)));
    }
    if report.first_rows.len() > FIRST_ROWS {
        note("...");
    }
    report.overview.sentences(plan.currency()).into_iter().for_each(note);
    let overview = &report.overview;
    note(format_args!(
        "{} would be added, {} updated, {} kept as they are",
        overview.added, overview.updated, report.kept
    ));
}

fn lacks_currency(trial: &Trial) -> bool {
    trial.result.as_ref().is_err_and(|inquiry| inquiry.questions.iter().any(|question| question.code == Code::Currency))
}

/// Sets the store's currency to the code in an answer such as `currency eur`. The store refuses to change one that is
/// in use.
async fn set_currency(store: &Store, answer: &str) -> Result<(), String> {
    let code = answer.trim_start_matches("currency").trim().to_uppercase();
    let currency = Currency::from_code(&code).ok_or("give a code of three letters, such as USD or EUR")?;
    let body = serde_json::json!({"currency": currency.code()}).to_string();
    store.send(&StoreRequest::patch("/v1/shop", body, &key::fresh())).await.map_err(|error| error.into_detail())?;
    note(format_args!("the store sells in {currency} from now on"));
    Ok(())
}
