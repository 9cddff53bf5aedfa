//! Words all questions about a file, with one command that answers them.

use import_plan::Inquiry;

use crate::{failure::Failure, key::command_line};

pub fn refusal(name: &str, Inquiry { questions, arguments, .. }: &Inquiry) -> Failure {
    let mut text = match &questions[..] {
        [only] if only.remedies.len() < 2 && only.count == 1 => "nothing was sent; correct this:".to_owned(),
        [only] if only.remedies.len() < 2 => {
            format!("{} of the rows are wrong, and nothing was sent; correct them:", only.count)
        }
        _ => "nothing was sent, because the file can be read in several ways:".to_owned(),
    };
    for question in questions {
        text += &format!("\n{}", question.lines(name));
        for remedy in &question.remedies {
            text += &format!("\n  {}: {}", remedy.condition, command_line(remedy.arguments.clone()));
        }
    }
    let answered = questions.iter().filter(|question| !question.remedies.is_empty()).count();
    if answered > 0 {
        let first = if answered < questions.len() { "correct what has no answer; then, " } else { "" };
        let mut words: Vec<_> = std::env::args_os().map(|word| word.to_string_lossy().into_owned()).collect();
        let end = words.iter().position(|word| word == "--").unwrap_or(words.len());
        words.splice(end..end, arguments.clone());
        text += &format!("\n{first}if each first answer is right, run:\n  {}", command_line(words));
    }
    Failure::refused(text)
}
