//! Formats the errors and questions about an import file, and the command line with which the user can answer them.

use import_plan::{Inquiry, PLACEHOLDER, keeps_rows};
use item_files::{Faults, Places, Remedy};

use crate::{command_line::CommandLine, failure::Failure};

/// The answers are suggested as further options of `command`.
pub fn refusal(
    file: &str,
    places: &Places,
    Inquiry { questions, arguments, .. }: &Inquiry,
    mut command: CommandLine,
) -> Failure {
    let is_about_delivery =
        |question: &Faults| question.remedies.iter().any(|remedy| remedy.arguments[0] == "--delivery");
    let mut text = match &questions[..] {
        [only] if is_about_delivery(only) => "nothing was sent, so that no delivery is added twice:".to_owned(),
        [only] if only.remedies.len() < 2 && only.count == 1 => "nothing was sent; correct this:".to_owned(),
        [only] if only.remedies.len() < 2 => {
            format!("{} of the rows are wrong, and nothing was sent; correct them:", only.count)
        }
        _ => "nothing was sent, because the file can be read in several ways:".to_owned(),
    };
    for question in questions {
        text += &format!("\n{}", question.lines_in(file, places));
        for Remedy { condition, examples, arguments, is_suggested } in &question.remedies {
            let examples = if examples.is_empty() { String::new() } else { format!(" ({})", examples.join("; ")) };
            let mark = if *is_suggested { "  (suggested)" } else { "" };
            text += &format!("\n  {condition}{examples}: {}{mark}", CommandLine::new(arguments));
        }
    }
    let is_answered =
        |question: &Faults| question.remedies.len() > 1 || question.remedies.iter().any(|one| one.is_suggested);
    if questions.iter().any(is_answered) {
        let needs_correction = questions.iter().any(|question| !keeps_rows(&question.remedies));
        let first = if needs_correction { "correct the errors; then, " } else { "" };
        let step = if arguments.iter().any(|word| word.ends_with(PLACEHOLDER)) {
            format!("replace each option that has {PLACEHOLDER} by an answer to its question, and run")
        } else {
            "if the suggested answers are right, run".to_owned()
        };
        arguments.chunks_exact(2).for_each(|pair| command.add(&pair[0], &pair[1]));
        text += &format!("\n{first}{step}:\n  {command}");
    }
    Failure::refused(text)
}
