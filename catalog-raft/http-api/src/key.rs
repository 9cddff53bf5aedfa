//! The keys of commands, in headers and in paths.

use catalog_model::{CommandId, InvalidKey, KeyOrigin};

use crate::{
    path,
    problem::{Problem, bad_request, nothing_done},
};

/// What identifies a command: the client's `Idempotency-Key`, or an id made here.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Key {
    pub id: CommandId,
    pub origin: KeyOrigin,
    /// The header's text in the answer: the client's own, or the id.
    pub text: String,
}

impl Key {
    pub fn made() -> Self {
        let id = CommandId::new();
        Self { id, origin: KeyOrigin::Made, text: id.to_string() }
    }

    /// What a refusal that does not settle it says of what was done.
    pub(crate) fn nothing_done(&self) -> &'static str {
        nothing_done(self.origin == KeyOrigin::Client)
    }

    /// The key that the header gives, or a new one without a header.
    pub fn of_header(header: Option<&[u8]>) -> Result<Self, InvalidKey> {
        let Some(header) = header else { return Ok(Self::made()) };
        let text = std::str::from_utf8(header).map_err(|_| InvalidKey)?;
        Ok(Self { id: CommandId::from_key(text)?, origin: KeyOrigin::Client, text: text.to_owned() })
    }
}

/// The id in a path, as it was sent: that of a hold or an order, or the `Idempotency-Key` that it was made under.
pub fn parse_id(segment: &str) -> Result<CommandId, Problem> {
    let key = path::decode(segment).and_then(|key| CommandId::from_key(&key).ok());
    key.ok_or_else(|| {
        let detail = "the path must name a UUID or an Idempotency-Key, which has 1 to 255 visible ASCII characters: \
                      percent-encode those that are special in paths, as / is";
        bad_request(detail)
    })
}
