//! Collects all questions about a file.

use import_plan::Inquiry;
use item_files::{Faults, Outline};

use super::{questions::refusal, source::Source};
use crate::{cli::Import, failure::Failure};

/// Why a reading has ended.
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

/// Reads the file with the user's choices. If that raises a question, it goes on only to find the others.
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
