//! The header, which is the first frame of a snapshot or backup file.

use std::io;

use catalog_model::encoding::{decode, encode};
use catalog_rules::rows::{Meta, Meta4, Meta5, MetaBefore};
use serde::{Deserialize, Serialize, de::DeserializeOwned};

use crate::{FORMAT, OLDEST_FORMAT, WITH_META, WITH_META_4, WITH_META_5};

/// The header of a snapshot or backup file. It is generic because the replica uses its own types for log ids and
/// members.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Header<LogId, Members, State = Meta> {
    /// The version of the file format.
    pub format: u32,
    /// The id of the last Raft log entry that the snapshot includes.
    pub last_log_id: Option<LogId>,
    /// The id of the Raft log entry that set the snapshot's membership.
    pub membership_log_id: Option<LogId>,
    pub membership: Members,
    /// The hashes and counts of the snapshot's rows. This field must stay last, because its encoding may end in
    /// optional fields.
    pub state: State,
}

impl<LogId, Members, State> Header<LogId, Members, State> {
    /// Converts the header's `state` to the type that another format version uses.
    fn with_state<Other: From<State>>(self) -> Header<LogId, Members, Other> {
        let Self { format, last_log_id, membership_log_id, membership, state } = self;
        Header { format, last_log_id, membership_log_id, membership, state: state.into() }
    }
}

impl<LogId: Clone + Serialize, Members: Clone + Serialize> Header<LogId, Members> {
    /// Encodes the header in the format version given by its `format` field, which must be at least 5.
    pub fn encode(&self) -> Vec<u8> {
        if self.format == WITH_META_5 { encode(&self.clone().with_state::<Meta5>()) } else { encode(self) }
    }
}

impl<LogId: DeserializeOwned, Members: DeserializeOwned> Header<LogId, Members> {
    /// Decodes a header of any format.
    pub fn decode(payload: &[u8]) -> io::Result<Self> {
        // The format version is the header's first field, and bincode encodes such a small number in one byte.
        match payload.first().map(|format| u32::from(*format)) {
            Some(WITH_META..=FORMAT) => decode(payload),
            Some(WITH_META_5) => decode(payload).map(Header::<_, _, Meta5>::with_state),
            Some(WITH_META_4) => decode(payload).map(Header::<_, _, Meta4>::with_state),
            Some(OLDEST_FORMAT..WITH_META_4) => decode(payload).map(Header::<_, _, MetaBefore>::with_state),
            format => {
                let found = format.map_or_else(|| "none".to_owned(), |format| format.to_string());
                let why = format!(
                    "is of format {found}, and this program reads formats {OLDEST_FORMAT} to {FORMAT}: use the version \
                     that wrote it, or newer"
                );
                Err(io::Error::new(io::ErrorKind::InvalidData, why))
            }
        }
    }
}
