//! Words the notes and questions about an import file for a terminal, where each answer is an option of the command.

use import_plan::{Choices, Inquiry, PLACEHOLDER};
use item_files::{Code, Faults, Notes, Places, Remedy, Setting};

use crate::{
    command_line::CommandLine,
    failure::Failure,
    output::{note, warn},
};

/// The options that have no value.
const FLAGS: [&str; 2] = ["end_holds", "accept_shortage"];
/// The options that can be given several times.
const REPEATABLE: [&str; 3] = ["column", "heading_rows", "bad_values"];

pub fn option_of(setting: &Setting) -> String {
    format!("--{}", setting.name.replace('_', "-"))
}

/// Adds an answer's option to `command`, in place of an earlier value if it takes only one.
pub fn add_to(command: &mut CommandLine, setting: &Setting) {
    let option = option_of(setting);
    if FLAGS.contains(&setting.name) {
        command.remove_flag(&option);
        command.add_flag(&option);
    } else if REPEATABLE.contains(&setting.name) {
        command.add(&option, &setting.value);
    } else {
        command.replace(&option, &setting.value);
    }
}

/// An answer with its examples.
pub fn described(Remedy { condition, examples, .. }: &Remedy) -> String {
    if examples.is_empty() { condition.clone() } else { format!("{condition} ({})", examples.join("; ")) }
}

pub fn mark(remedy: &Remedy) -> &'static str {
    if remedy.is_suggested { "  (suggested)" } else { "" }
}

/// An answer as an indented line that ends with its options.
fn answer_line(remedy: &Remedy) -> String {
    let mut options = CommandLine::new([""; 0]);
    remedy.settings.iter().for_each(|setting| add_to(&mut options, setting));
    format!("\n  {}: {options}{}", described(remedy), mark(remedy))
}

/// Prints the notes about the file `name`, the warnings first. With `only_warnings`, the others are left out.
pub fn print_notes(name: &str, notes: &Notes, places: &Places, only_warnings: bool) {
    for one in notes.iter().filter(|one| one.is_warning || !only_warnings) {
        let text = format!("{name}: {}{}", one.text(places), one.remedy.as_ref().map(answer_line).unwrap_or_default());
        if one.is_warning { warn(text) } else { note(text) }
    }
}

/// The failure for a file that has errors, or can be read in several ways, for a command that asks no further.
pub fn wrong(file: &str, places: &Places, faults: Faults) -> Failure {
    let mut inquiry = Inquiry::new(Choices::default());
    inquiry.presume(faults, false);
    refusal(file, places, &inquiry, CommandLine::of_this_process())
}

/// The failure with all questions. Their answers are suggested as further options of `command`.
pub fn refusal(file: &str, places: &Places, inquiry: &Inquiry, mut command: CommandLine) -> Failure {
    let Inquiry { questions, suggestion, .. } = inquiry;
    let is_error = |question: &Faults| {
        matches!(question.code, Code::BadRow | Code::Shortage)
            || question.remedies.iter().all(|remedy| remedy.setting().name == "bad_rows")
    };
    let mut text = match &questions[..] {
        [only] if only.code == Code::RepeatedDelivery => {
            "nothing was sent, so that no delivery is added twice:".to_owned()
        }
        [only] if only.code == Code::Purpose => {
            "nothing was sent, because the file would meet existing items:".to_owned()
        }
        [only] if is_error(only) && only.count == 1 => "nothing was sent; correct this:".to_owned(),
        [only] if is_error(only) => {
            format!("{} of the rows are wrong, and nothing was sent; correct them:", only.count)
        }
        _ => "nothing was sent, because the file can be read in several ways:".to_owned(),
    };
    for question in questions {
        text += &format!("\n{}", question.lines_in(file, places));
        text.extend(question.remedies.iter().map(answer_line));
        if question.code == Code::Currency {
            let code = question.needed_currency.unwrap_or("CODE, such as USD or EUR");
            text += &format!("\n  to set the store's currency, run catalogctl currency {code}");
        }
    }
    if !questions.iter().all(is_error) {
        let first = if questions.iter().any(is_error) { "correct the errors; then, " } else { "" };
        let step = if suggestion.iter().any(|setting| setting.value.ends_with(PLACEHOLDER)) {
            format!("replace each option that has {PLACEHOLDER} by an answer to its question, and run")
        } else {
            "if the suggested answers are right, run".to_owned()
        };
        suggestion.iter().for_each(|setting| add_to(&mut command, setting));
        text += &format!("\n{first}{step}:\n  {command}");
    }
    Failure::refused(text)
}
