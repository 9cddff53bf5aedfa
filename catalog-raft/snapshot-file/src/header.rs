//! The first frame of a file.

use std::io;

use catalog_model::encoding::{decode, encode};
use catalog_rules::rows::{Meta, Meta4, Meta5, MetaBefore};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{FORMAT, OLDEST_FORMAT, WITH_META, WITH_META_4, WITH_META_5};

/// Describes a snapshot. Replicas have types of their own for log ids and members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header<LogId, Members, State = Meta> {
    /// The version of the file.
    pub format: u32,
    /// The last entry that it includes.
    pub last_log_id: Option<LogId>,
    /// The log id of its membership.
    pub membership_log_id: Option<LogId>,
    pub membership: Members,
    /// Hashes and counts of its rows. It must stay last, because it may end in optional fields.
    pub state: State,
}

impl<LogId, Members, State> Header<LogId, Members, State> {
    /// The same with the state of another version.
    fn with_state<Other: From<State>>(self) -> Header<LogId, Members, Other> {
        let Self { format, last_log_id, membership_log_id, membership, state } = self;
        Header { format, last_log_id, membership_log_id, membership, state: state.into() }
    }
}

impl<LogId: Clone + Serialize, Members: Clone + Serialize> Header<LogId, Members> {
    /// Encodes it in its format, which is at least 5.
    pub fn encode(&self) -> Vec<u8> {
        if self.format == WITH_META_5 { encode(&self.clone().with_state::<Meta5>()) } else { encode(self) }
    }
}

impl<LogId: DeserializeOwned, Members: DeserializeOwned> Header<LogId, Members> {
    /// Decodes a header of any format.
    pub fn decode(payload: &[u8]) -> io::Result<Self> {
        // The format comes first, and a small number takes one byte.
        match payload.first().map(|format| u32::from(*format)) {
            Some(WITH_META..=FORMAT) => decode(payload),
            Some(WITH_META_5) => decode(payload).map(Header::<_, _, Meta5>::with_state),
            Some(WITH_META_4) => decode(payload).map(Header::<_, _, Meta4>::with_state),
            Some(OLDEST_FORMAT..WITH_META_4) => decode(payload).map(Header::<_, _, MetaBefore>::with_state),
            format => {
                let found = format.map_or_else(|| "none".to_owned(), |format| format.to_string());
                let why = format!(
                    "is of format {found}, and this program reads formats {OLDEST_FORMAT} to {FORMAT}: use the version that wrote it, \
                     or newer"
                );
                Err(io::Error::new(io::ErrorKind::InvalidData, why))
            }
        }
    }
}
