//! Collects all errors and ambiguities of an import file, so that the user can resolve them in one go.

use import_plan::Inquiry;
use item_files::{Faults, Outline};

use super::{
    questions::refusal,
    reading::{FIRST_COLUMNS, describe},
    source::Source,
};
use crate::{cli::Import, command_line::CommandLine, failure::Failure, output::note};

/// Why reading an import file stopped: the file raised a question for the user, or something else failed.
#[derive(Debug)]
pub enum Stop {
    Asked(Faults),
    Failed(Failure),
}

impl From<Faults> for Stop {
    fn from(faults: Faults) -> Self {
        Self::Asked(faults)
    }
}

impl From<Failure> for Stop {
    fn from(failure: Failure) -> Self {
        Self::Failed(failure)
    }
}

/// Calls `read` with the user's options, and returns its result if the file raises no question. Otherwise calls `read`
/// again with assumed answers, only to find further questions, and fails with all of them.
pub async fn inquire<T>(
    source: &Source,
    args: &Import,
    read: impl AsyncFnMut(&Inquiry, &mut Outline) -> Result<T, Stop>,
) -> Result<T, Failure> {
    let (outline, result) = collect(source, args, read).await?;
    result.map_err(|inquiry| {
        // Without titles, the user needs to see the columns to name them.
        let has_answers = inquiry.questions.iter().any(|question| !question.remedies.is_empty());
        let lacks_titles = !outline.has_titles() && !has_answers && !inquiry.choices.reading.is_delivery;
        if outline.needs_review && (lacks_titles || args.preview && inquiry.choices.asks) {
            note(describe(&source.name, &outline, FIRST_COLUMNS));
        }
        source.print_notes();
        let command = args.answered.as_deref().cloned().unwrap_or_else(CommandLine::of_this_process);
        refusal(&source.name, &source.places(), &inquiry, command)
    })
}

/// Returns how the file is read with the user's options, and the result of `read` or else all questions. The source
/// keeps only the notes of that first reading.
pub async fn collect<T>(
    source: &Source,
    args: &Import,
    mut read: impl AsyncFnMut(&Inquiry, &mut Outline) -> Result<T, Stop>,
) -> Result<(Outline, Result<T, Inquiry>), Failure> {
    let mut inquiry = Inquiry::new(args.choices());
    let mut first = Outline::default();
    let result = read(&inquiry, &mut first).await;
    source.set_places(&first.places);
    let mut goes_on = match result {
        Ok(result) => return Ok((first, Ok(result))),
        Err(Stop::Failed(failure)) => return Err(failure),
        Err(Stop::Asked(faults)) => inquiry.presume(faults, first.is_translated),
    };
    let notes = source.take_notes();
    while goes_on {
        let mut outline = Outline::default();
        goes_on = match read(&inquiry, &mut outline).await {
            Err(Stop::Asked(faults)) => inquiry.presume(faults, outline.is_translated),
            _ => false,
        };
        source.set_places(&outline.places);
        source.take_notes();
    }
    source.tell(&notes);
    Ok((first, Err(inquiry)))
}
