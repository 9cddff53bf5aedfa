//! Batches of [`catalog_model::v2`] commands.
//!
//! The bodies of requests and responses begin with a marker byte, and the sender announces its feature level in a
//! header. In a response, each outcome is prefixed with its length, so that the sender can skip an outcome that it does
//! not know. The timing of the batch follows the outcomes.

use std::io;

use catalog_model::{
    NodeId,
    encoding::{decode_first, decode_within, encode},
    frame::invalid,
    v2::Command,
    wire::SizedAnswer,
};
use catalog_net::{
    long_responses::{first_beyond_frame, may_be_long},
    timing::Timing,
};
pub use http_api::backend::Placed;

use crate::{MAX_BATCH, MAX_BATCH_LINES, NotPlaced, PlaceBatch};

const MARKER: u8 = 0xff;
/// How many bytes a batch may gain when its integers and lengths are widened. That is enough for [`MAX_BATCH`] commands
/// with [`MAX_BATCH_LINES`] lines, but not for millions of empty entries.
const MAX_WIDENING: usize = 4 << 20;
/// The request header in which the sender announces the highest feature level that it supports.
pub const LEVEL_HEADER: &str = "catalog-level";

/// The results of a batch: one for each command, in order.
pub type Results = Vec<Result<Placed, NotPlaced>>;
type SizedResult = Result<(NodeId, SizedAnswer), NotPlaced>;

/// Encodes a batch as the body of a request to [`BATCH_PATH`](crate::BATCH_PATH).
pub fn encode_batch(batch: &PlaceBatch<&Command>) -> Vec<u8> {
    encode(&(MARKER, batch))
}

/// Decodes the body of a request to [`BATCH_PATH`](crate::BATCH_PATH).
///
/// # Errors
/// `QuotaExceeded` for too many commands or lines, before those are in memory. `InvalidData` for a malformed body.
pub fn decode_batch(body: &[u8]) -> io::Result<PlaceBatch<Command>> {
    let batch = after_marker(body)?;
    // The encoding of a batch begins with the number of its commands.
    let (commands, _) = decode_first::<usize>(batch)?;
    if commands > MAX_BATCH {
        return Err(io::ErrorKind::QuotaExceeded.into());
    }
    decode_within(batch, batch.len() + MAX_WIDENING)
}

/// Encodes the response body, with one result for each command, in order. Results that would make the body longer than
/// [`MAX_BATCH_ANSWER`](crate::MAX_BATCH_ANSWER) become [`NotPlaced::Unknown`], so that the sender retries those
/// commands.
pub fn encode_results(mut results: Results, timing: &Timing) -> Vec<u8> {
    let beyond = first_beyond_frame(&results, |result| result.as_ref().is_ok_and(|it| may_be_long(&it.answer)));
    if let Some(at) = beyond {
        results[at..].fill(Err(NotPlaced::Unknown));
    }
    let sized = |placed: Placed| (placed.leader, (&placed.answer).into());
    let results: Vec<SizedResult> = results.into_iter().map(|result| result.map(sized)).collect();
    let mut body = encode(&(MARKER, results));
    timing.encode_onto(&mut body);
    body
}

/// Decodes a response body that [`encode_results`] has written.
pub fn decode_results(body: &[u8]) -> io::Result<(Results, Option<Timing>)> {
    let placed = |(leader, answer): (_, SizedAnswer)| Placed { leader, answer: answer.into() };
    let (results, timing) = decode_first::<Vec<SizedResult>>(after_marker(body)?)?;
    Ok((results.into_iter().map(|result| result.map(placed)).collect(), Timing::decode(timing)))
}

fn after_marker(body: &[u8]) -> io::Result<&[u8]> {
    body.strip_prefix(&[MARKER]).ok_or_else(|| invalid("the body is not an encoded batch: use the crate order-client"))
}

/// Splits a batch, in order, into parts whose responses have at most [`MAX_BATCH_LINES`] lines.
pub fn parts_by_lines<T>(items: Vec<T>, command: impl Fn(&T) -> &Command) -> Vec<Vec<T>> {
    // Use a lower limit, because responses also carry each line's SKU and options.
    split(items, MAX_BATCH_LINES * 3 / 4, |item| command(item).action.answered_lines())
}

fn split<T>(items: Vec<T>, max_lines: usize, lines_of: impl Fn(&T) -> usize) -> Vec<Vec<T>> {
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
        v2::{Answer, Outcome},
    };

    use super::*;

    #[test]
    fn batches_keep_their_bytes() {
        assert_eq!(encode_batch(&PlaceBatch { commands: Vec::new(), wait_ms: 7 }), [0xff, 0, 7]);
        let answer = Answer { version: Version { revision: 3, n: 4 }, outcome: Outcome::Released };
        let results = vec![Ok(Placed { leader: 1, answer }), Err(NotPlaced::Unknown)];
        let mut timing = Timing::default();
        timing.leader = 3;
        let body = encode_results(results.clone(), &timing);
        assert_eq!(body[..body.len() - Timing::BYTES], [0xff, 2, 0, 1, 3, 4, 1, 1, 0x11, 1, 2]);
        assert_eq!(decode_results(&body).unwrap(), (results, Some(timing)));
    }
}
