//! Lets a person at a terminal check and correct how a table of no known format is read, before anything is sent.

use http_api::json::PreviewRow;
use import_plan::words::quoted;
use item_files::{Faults, Outline, Remedy, field_names};

use super::{
    answers::Answers,
    plan::{self, Trial},
    reading::{FIRST_COLUMNS, describe},
    source::Source,
};
use crate::{cli::Import, command_line::CommandLine, failure::Failure, http::Store, output::note, prompt};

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
sheets all        reads all sheets with a similar header; sheet NAME reads one
header 3          the header is in line 3; header none: the first row is an item
headings 2,5-6    these lines are headings, not items; headings groups: all rows that have just one text;
                  headings SHEET!4: a line of a further sheet; headings none: no row is a heading
existing update   and likewise any other option of catalogctl import
columns           lists all columns
undo              takes back the last correction
Enter             reads the file again
y                 imports the file
n                 stops, and changes nothing
topic is the category, quantity is the stock, and cost is the price in minor units. All meanings:";

/// Returns the arguments with which the person has confirmed the import, or `None` if there is nothing to ask.
pub async fn review(store: &Store, source: &mut Source, args: &Import) -> Result<Option<Import>, Failure> {
    if !args.choices().asks || !plan::needs_review(store, source, args).await? {
        return Ok(None);
    }
    let mut history = vec![Answers { command: CommandLine::of_this_process() }];
    // The name of the file may not be Unicode.
    let parse = |answers: &Answers| Ok::<_, String>(Import { file: args.file.clone(), ..answers.parse()? });
    let mut last_outline = Outline::default();
    loop {
        let answers = history.last().expect("the first is never taken back").clone();
        source.reopen_if_replaced(&args.file)?;
        let digest = source.digest()?;
        let Trial { outline, result } = plan::trial(store, source, &parse(&answers).map_err(Failure::usage)?).await?;
        // After a correction that makes the file unreadable, further corrections refer to the reading before it.
        if !outline.columns.is_empty() {
            note(format_args!("\n{}", describe(&source.name, &outline, FIRST_COLUMNS)));
            last_outline = outline;
        }
        let mut offered = Vec::new();
        match &result {
            Ok((sums, rows)) => {
                source.print_warnings();
                show_changes(*sums, rows);
            }
            Err(questions) => {
                source.take_notes();
                offered = show_questions(source, questions);
            }
        }
        note(HINT);
        loop {
            let typed =
                prompt::line(if result.is_ok() { "import it like this? [y/n]" } else { "your answer, or n to stop:" });
            let mut next = answers.clone();
            let corrected = match typed.as_deref().map_or("n".to_owned(), str::to_lowercase).as_str() {
                "n" | "no" | "q" | "quit" if history.len() == 1 => return Err(Failure::refused("nothing was changed")),
                "n" | "no" | "q" | "quit" => {
                    let command = answers.command;
                    return Err(Failure::refused(format_args!(
                        "nothing was changed; to continue from here, run:\n  {command}"
                    )));
                }
                "y" | "yes" if result.is_ok() => {
                    source.reopen_if_replaced(&args.file)?;
                    if source.digest()? != digest {
                        note(format_args!("{} has changed, so nothing was imported yet: check it again", source.name));
                        break;
                    }
                    // Not with `--yes`: a sale during the dialogue may raise a question that a script would skip.
                    let confirmed = parse(&answers).map_err(Failure::usage)?;
                    let confirmed = Import { answered: Some(Box::new(answers.command)), ..confirmed };
                    let command = confirmed.repetition().expect("it has answers");
                    note(format_args!("to repeat this import without questions, or to continue it, run:\n  {command}"));
                    return Ok(Some(confirmed));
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

fn show_changes([added, updated, kept]: [u64; 3], rows: &[PreviewRow]) {
    for PreviewRow { action, title, detail, .. } in rows.iter().take(FIRST_ROWS) {
        note(format_args!("{action} {}: {detail}", quoted(title)));
    }
    let more = if rows.len() > FIRST_ROWS { "... " } else { "" };
    note(format_args!("{more}{added} would be added, {updated} updated, {kept} kept as they are"));
}

/// Prints the questions, and returns their answers in the order of their letters.
fn show_questions<'a>(source: &Source, questions: &'a [Faults]) -> Vec<&'a Remedy> {
    let mut offered = Vec::new();
    for question in questions {
        note(question.lines_in(&source.name, &source.places()));
        for (remedy, letter) in question.remedies.iter().zip(LETTERS.chars().skip(offered.len())) {
            let mark = if remedy.is_suggested { "  (suggested)" } else { "" };
            note(format_args!("  {letter}) {}{mark}", remedy.condition));
            offered.push(remedy);
        }
    }
    offered
}
