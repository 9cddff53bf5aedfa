//! Collects all errors and ambiguities of an import file, so that the user can resolve them in one go.

use import_plan::Inquiry;
use item_files::{Faults, Outline};

use super::{questions::refusal, source::Source};
use crate::{cli::Import, failure::Failure};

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
    mut read: impl AsyncFnMut(&Inquiry, &mut Outline) -> Result<T, Stop>,
) -> Result<T, Failure> {
    let mut inquiry = Inquiry::new(args.choices());
    loop {
        let mut outline = Outline::default();
        let is_first = inquiry.questions.is_empty();
        let goes_on = match read(&inquiry, &mut outline).await {
            Ok(result) if is_first => return Ok(result),
            Err(Stop::Failed(failure)) if is_first => return Err(failure),
            Err(Stop::Asked(faults)) => inquiry.presume(faults, outline.is_translated),
            _ => false,
        };
        if is_first {
            source.print_notes();
        }
        source.forget_notes();
        if !goes_on {
            return Err(refusal(&source.name, &inquiry));
        }
    }
}
