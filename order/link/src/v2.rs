//! Batches of [`catalog_model::v2`] commands.
//!
//! They use the same route as those of the frozen types. Their body begins with a byte that bincode never writes there, so an order
//! server of an earlier release refuses them with 400 and does nothing.

use std::io;

use catalog_model::{
    encoding::{decode, encode},
    v2::{Command, legacy::OrderForm},
};
pub use http_api::backend::Placed;

use crate::{BatchAnswer, MAX_BATCH_LINES, NotPlaced, PlaceBatch};

const MARKER: u8 = 0xff;

pub(crate) fn into_legacy(Placed { leader, answer }: Placed, form: OrderForm) -> crate::Placed {
    crate::Placed { leader, answer: answer.into_legacy(form) }
}

impl From<crate::Placed> for Placed {
    fn from(crate::Placed { leader, answer }: crate::Placed) -> Self {
        Self { leader, answer: answer.into() }
    }
}

/// A request at [`BATCH_PATH`](crate::BATCH_PATH), as an order server sees it.
#[derive(Debug)]
#[non_exhaustive]
pub struct Batch {
    /// The commands.
    pub commands: Vec<Command>,
    /// How long the sender still waits, in milliseconds.
    pub wait_ms: u32,
    /// How the sender expects the response.
    pub encoding: Encoding,
}

impl Batch {
    /// The body of a request.
    pub fn encode(batch: &PlaceBatch<&Command>) -> Vec<u8> {
        encode(&(MARKER, batch))
    }

    /// Decodes a body of either encoding.
    ///
    /// # Errors
    /// `InvalidData` if it is neither.
    pub fn decode(body: &[u8]) -> io::Result<Self> {
        if let [MARKER, rest @ ..] = body {
            let PlaceBatch { commands, wait_ms } = decode(rest)?;
            return Ok(Self { commands, wait_ms, encoding: Encoding { legacy: None } });
        }
        let PlaceBatch { commands, wait_ms }: PlaceBatch = decode(body)?;
        let legacy = Some(commands.iter().map(|command| OrderForm::of_action(&command.action)).collect());
        Ok(Self { commands: commands.into_iter().map(Into::into).collect(), wait_ms, encoding: Encoding { legacy } })
    }
}

/// The encoding of the response to one [`Batch`].
#[derive(Debug)]
pub struct Encoding {
    legacy: Option<Vec<OrderForm>>,
}

impl Encoding {
    /// The body with one result for each command, in order.
    pub fn encode(&self, results: Vec<Result<Placed, NotPlaced>>) -> Vec<u8> {
        let Some(forms) = &self.legacy else { return encode(&results) };
        let answers = results.into_iter().zip(forms).map(|(result, form)| Ok(into_legacy(result?, *form))).collect();
        encode(&BatchAnswer { answers })
    }
}

/// Cuts a batch, in order, into parts whose answers have at most [`MAX_BATCH_LINES`] lines.
pub fn parts_by_lines<T>(items: Vec<T>, command: impl Fn(&T) -> &Command) -> Vec<Vec<T>> {
    split(items, |item| command(item).action.answered_lines())
}

pub(crate) fn split<T>(items: Vec<T>, lines_of: impl Fn(&T) -> usize) -> Vec<Vec<T>> {
    if !items.is_empty() && items.iter().map(&lines_of).sum::<usize>() <= MAX_BATCH_LINES {
        return vec![items];
    }
    let (mut parts, mut lines) = (Vec::new(), usize::MAX);
    for item in items {
        let more = lines_of(&item);
        lines = lines.saturating_add(more);
        if lines > MAX_BATCH_LINES {
            parts.push(Vec::new());
            lines = more;
        }
        parts.last_mut().expect("the first item begins a part").push(item);
    }
    parts
}
