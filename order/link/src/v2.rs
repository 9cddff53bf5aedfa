//! Batches of [`catalog_model::v2`] commands.
//!
//! They use the same route as batches of the original (v1) commands. Their body begins with a marker byte that bincode
//! never writes there, so an order server of an earlier release refuses them with 400 and does nothing. The sender
//! announces its feature level in a header, which such servers ignore. A response whose outcomes are prefixed with
//! their lengths begins with the same marker byte. From level 10 on, the timing of the batch may follow the outcomes.

use std::io;

use catalog_model::{
    NodeId,
    encoding::{decode, decode_first, encode},
    v2::{Answer, Command, FIRST_LEVEL, legacy::OrderForm},
    wire::{SIZED_LEVEL, SizedAnswer, outcome_for_level},
};
use catalog_net::{
    long_responses::{first_beyond_frame, may_be_long},
    timing::{TIMING_LEVEL, Timing},
};
pub use http_api::backend::Placed;

use crate::{BatchAnswer, MAX_BATCH_LINES, NotPlaced, PlaceBatch};

const MARKER: u8 = 0xff;
/// The request header in which the sender announces the highest feature level that it supports.
pub const LEVEL_HEADER: &str = "catalog-level";

/// The results of a batch: one for each command, in order.
pub(crate) type Results = Vec<Result<Placed, NotPlaced>>;
type SizedResult = Result<(NodeId, SizedAnswer), NotPlaced>;

pub(crate) fn into_stored(Placed { leader, answer }: Placed, form: OrderForm) -> crate::Placed {
    crate::Placed { leader, answer: answer.into_stored(form) }
}

impl From<crate::Placed> for Placed {
    fn from(crate::Placed { leader, answer }: crate::Placed) -> Self {
        Self { leader, answer: answer.into() }
    }
}

/// A decoded request to [`BATCH_PATH`](crate::BATCH_PATH).
#[derive(Debug)]
#[non_exhaustive]
pub struct Batch {
    /// The commands, converted to their v2 form if the sender used the original encoding.
    pub commands: Vec<Command>,
    /// How much longer the sender waits for the response, in milliseconds.
    pub wait_ms: u32,
    /// The encoding in which the sender expects the response.
    pub encoding: Encoding,
}

impl Batch {
    /// Encodes a batch of v2 commands as a request body.
    pub fn encode(batch: &PlaceBatch<&Command>) -> Vec<u8> {
        encode(&(MARKER, batch))
    }

    /// Decodes a request body in either the v2 or the original encoding.
    pub fn decode(body: &[u8]) -> io::Result<Self> {
        if let [MARKER, rest @ ..] = body {
            let PlaceBatch { commands, wait_ms } = decode(rest)?;
            return Ok(Self { commands, wait_ms, encoding: Encoding { legacy: None, level: FIRST_LEVEL } });
        }
        let PlaceBatch { commands, wait_ms }: PlaceBatch = decode(body)?;
        let legacy = Some(commands.iter().map(|command| OrderForm::of_action(&command.action)).collect());
        Ok(Self {
            commands: commands.into_iter().map(Into::into).collect(),
            wait_ms,
            encoding: Encoding { legacy, level: FIRST_LEVEL },
        })
    }
}

/// The encoding of the response to one [`Batch`].
#[derive(Debug)]
pub struct Encoding {
    legacy: Option<Vec<OrderForm>>,
    level: u8,
}

impl Encoding {
    /// Adapts the encoding to the feature level that the sender announced. Without this call, the response is encoded
    /// for release 1.0.0.
    #[must_use]
    pub fn for_level(self, level: u8) -> Self {
        if self.legacy.is_some() { self } else { Self { level, ..self } }
    }

    /// Encodes the response body, with one result for each command, in order. Results that would make the body longer
    /// than [`MAX_BATCH_ANSWER`](crate::MAX_BATCH_ANSWER) become [`NotPlaced::Unknown`], so that the sender retries
    /// those commands.
    pub fn encode(&self, mut results: Vec<Result<Placed, NotPlaced>>) -> Vec<u8> {
        let beyond = first_beyond_frame(&results, |result| result.as_ref().is_ok_and(|it| may_be_long(&it.answer)));
        if let Some(at) = beyond {
            results[at..].fill(Err(NotPlaced::Unknown));
        }
        let results = results.into_iter().map(|result| {
            let Placed { leader, answer } = result?;
            let outcome = outcome_for_level(answer.outcome, self.level).ok_or(NotPlaced::Unknown)?;
            Ok(Placed { leader, answer: Answer { outcome, ..answer } })
        });
        if let Some(forms) = &self.legacy {
            let answers = results.zip(forms).map(|(result, form)| result.map(|placed| into_stored(placed, *form)));
            encode(&BatchAnswer { answers: answers.collect() })
        } else if self.level < SIZED_LEVEL {
            encode(&results.collect::<Vec<_>>())
        } else {
            let sized = |placed: Placed| (placed.leader, (&placed.answer).into());
            encode(&(MARKER, results.map(|result| result.map(sized)).collect::<Vec<SizedResult>>()))
        }
    }
}

/// Encodes the response body like [`Encoding::encode`], and appends `timing` if the sender's feature level supports it.
pub fn encode_timed(encoding: &Encoding, results: Results, timing: &Timing) -> Vec<u8> {
    let mut body = encoding.encode(results);
    if encoding.level >= TIMING_LEVEL {
        timing.encode_onto(&mut body);
    }
    body
}

/// Decodes the response to a request that was encoded with [`Batch::encode`].
pub(crate) fn decode_results(body: &[u8]) -> io::Result<(Results, Option<Timing>)> {
    let [MARKER, rest @ ..] = body else { return Ok((decode(body)?, None)) };
    let placed = |(leader, answer): (_, SizedAnswer)| Placed { leader, answer: answer.into() };
    let (results, timing) = decode_first::<Vec<SizedResult>>(rest)?;
    Ok((results.into_iter().map(|result| result.map(placed)).collect(), Timing::decode(timing)))
}

/// Splits a batch, in order, into parts whose responses have at most [`MAX_BATCH_LINES`] lines.
pub fn parts_by_lines<T>(items: Vec<T>, command: impl Fn(&T) -> &Command) -> Vec<Vec<T>> {
    // Use a lower limit, because v2 responses also carry each line's SKU and options.
    split(items, MAX_BATCH_LINES * 3 / 4, |item| command(item).action.answered_lines())
}

pub(crate) fn split<T>(items: Vec<T>, max_lines: usize, lines_of: impl Fn(&T) -> usize) -> Vec<Vec<T>> {
    if !items.is_empty() && items.iter().map(&lines_of).sum::<usize>() <= max_lines {
        return vec![items];
    }
    let mut parts = Vec::new();
    let mut lines = usize::MAX;
    for item in items {
        let more = lines_of(&item);
        lines = lines.saturating_add(more);
        if lines > max_lines {
            parts.push(Vec::new());
            lines = more;
        }
        parts.last_mut().expect("the first item begins a part").push(item);
    }
    parts
}

#[cfg(test)]
mod tests {
    use catalog_model::{
        Version,
        v2::{Outcome, UnrecognizedOutcome},
    };

    use super::*;

    #[test]
    fn only_a_sender_that_knows_timings_gets_one() {
        let request = Batch::encode(&PlaceBatch { commands: Vec::new(), wait_ms: 1 });
        let results = vec![Err(NotPlaced::Unknown)];
        let mut timing = Timing::default();
        timing.leader = 3;
        for level in FIRST_LEVEL..=TIMING_LEVEL {
            let encoding = Batch::decode(&request).unwrap().encoding.for_level(level);
            let body = encode_timed(&encoding, results.clone(), &timing);
            assert_eq!(body == encoding.encode(results.clone()), level < 10);
            assert_eq!(decode_results(&body).unwrap(), (results.clone(), (level == 10).then_some(timing)));
        }
    }

    #[test]
    fn each_sender_gets_outcomes_of_its_level() {
        let placed =
            |outcome| Ok(Placed { leader: 1, answer: Answer { version: Version { revision: 3, n: 4 }, outcome } });
        let later = |took_effect| placed(Outcome::Unrecognized(UnrecognizedOutcome::new(took_effect)));
        let results = vec![placed(Outcome::Released), later(false), later(true), Err(NotPlaced::Overloaded)];
        let request = Batch::encode(&PlaceBatch { commands: Vec::new(), wait_ms: 1 });
        let encoding = || Batch::decode(&request).unwrap().encoding;
        assert_eq!(decode_results(&encoding().for_level(7).encode(results.clone())).unwrap().0, results);

        let nearest = [results[0].clone(), placed(Outcome::Invalid), Err(NotPlaced::Unknown), results[3].clone()];
        assert_eq!(encoding().encode(results), encode(&nearest.to_vec()));
    }
}
