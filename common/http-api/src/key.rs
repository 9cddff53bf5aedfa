//! Idempotency keys, which identify commands in the `Idempotency-Key` header and in URL paths.

use catalog_model::{CommandId, InvalidKey, KeyOrigin};

use crate::{
    path,
    problem::{Problem, bad_request, nothing_done},
};

/// The identity of a command: the client's `Idempotency-Key`, or an id that this server generated.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Key {
    pub id: CommandId,
    pub origin: KeyOrigin,
    /// The value of the `Idempotency-Key` response header: the client's own text, or the generated id.
    pub text: String,
}

impl Key {
    pub fn made() -> Self {
        let id = CommandId::new();
        Self { id, origin: KeyOrigin::Made, text: id.to_string() }
    }

    /// The phrase with which a retryable error reports that nothing was done. The phrase depends on whether the key
    /// came from the client, because only then can an earlier attempt have taken effect.
    pub(crate) fn nothing_done(&self) -> &'static str {
        nothing_done(self.origin == KeyOrigin::Client)
    }

    /// Parses the value of an `Idempotency-Key` header. Generates a new key if the header is absent.
    pub fn of_header(header: Option<&[u8]>) -> Result<Self, InvalidKey> {
        let Some(header) = header else { return Ok(Self::made()) };
        let text = std::str::from_utf8(header).map_err(|_| InvalidKey)?;
        Ok(Self { id: CommandId::from_key(text)?, origin: KeyOrigin::Client, text: text.to_owned() })
    }
}

/// Parses a percent-encoded path segment that identifies an order or a hold: either its id, or the `Idempotency-Key`
/// with which it was created.
pub fn parse_id(segment: &str) -> Result<CommandId, Problem> {
    let key = path::decode(segment).and_then(|key| CommandId::from_key(&key).ok());
    key.ok_or_else(|| {
        let detail = "the path must name a UUID or an Idempotency-Key, which has 1 to 255 visible ASCII characters: \
                      percent-encode those that are special in paths, as / is";
        bad_request(detail)
    })
}
