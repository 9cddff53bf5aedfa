//! The metadata that is stored with the state's rows: the last applied entry, the membership, and the catalogue's
//! hashes and counts.

use std::io;

use catalog_model::{
    Revision,
    encoding::{decode, encode},
};
use catalog_rules::{
    Level,
    rows::{Meta, Meta4, Meta5, MetaBefore},
};
use serde::{Deserialize, Serialize};

use crate::{
    disk::{
        Db,
        codec::{StoredLogId, StoredMembership, from_bytes},
        keys::{CF_STATE, STATE_APPLIED},
    },
    raft,
};

/// The version byte of a stored [`Applied`]. Its `state` is a [`MetaBefore`] in version 1, a [`Meta4`] in version 2,
/// and a [`Meta5`] in version 3.
const APPLIED_VERSION: u8 = 4;
const WITH_META_4: u8 = 2;
const WITH_META_5: u8 = 3;

/// The last applied entry, the membership and the catalogue's metadata. Written in the same batch as the rows of each
/// entry.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub struct Applied<State = Meta> {
    pub last_log_id: Option<StoredLogId>,
    /// The log id of the membership.
    pub membership_log_id: Option<StoredLogId>,
    pub membership: StoredMembership,
    /// The catalogue's hashes and counts. This field must stay last, because it may end in optional fields.
    pub state: State,
}

impl Default for Applied {
    fn default() -> Self {
        let membership = (&raft::Membership::default()).into();
        Self { last_log_id: None, membership_log_id: None, membership, state: Meta::default() }
    }
}

impl<State> Applied<State> {
    /// Converts the `state` field to another version's type.
    fn with_state<Other: From<State>>(self) -> Applied<Other> {
        let Self { last_log_id, membership_log_id, membership, state } = self;
        Applied { last_log_id, membership_log_id, membership, state: state.into() }
    }
}

impl Applied {
    /// The last applied revision, or 0 before the first entry.
    pub fn revision(&self) -> Revision {
        self.last_log_id.map_or(0, |id| id.index)
    }
}

/// Encodes `applied` in the version that belongs to the group's feature level.
pub fn encode_applied(applied: &Applied) -> Vec<u8> {
    let (version, mut bytes) = match applied.state.level {
        Level::One | Level::Two | Level::Three | Level::Four => {
            (WITH_META_5, encode(&applied.clone().with_state::<Meta5>()))
        }
        _ => (APPLIED_VERSION, encode(applied)),
    };
    bytes.insert(0, version);
    bytes
}

/// Decodes a stored [`Applied`] of any version.
pub fn decode_applied(bytes: &[u8]) -> io::Result<Applied> {
    match bytes.split_first() {
        Some((&APPLIED_VERSION, rest)) => match decode::<Applied>(rest)? {
            applied if applied.state.level >= Level::Five => Ok(applied),
            _ => Err(io::Error::new(io::ErrorKind::InvalidData, "the stored state has an impossible feature level")),
        },
        Some((&WITH_META_5, rest)) => decode(rest).map(Applied::<Meta5>::with_state),
        Some((&WITH_META_4, rest)) => decode(rest).map(Applied::<Meta4>::with_state),
        _ => from_bytes(bytes).map(Applied::<MetaBefore>::with_state),
    }
}

/// Reads the record of the last applied entry from `db`. Returns the default for a new database.
pub fn read_applied(db: &Db) -> io::Result<Applied> {
    let bytes = db.raw().get_cf(db.cf(CF_STATE), STATE_APPLIED).map_err(io::Error::other)?;
    bytes.map_or_else(|| Ok(Applied::default()), |bytes| decode_applied(&bytes))
}

#[cfg(test)]
mod fuzz {
    use fuzzing::{fuzz_values, made};
    use proptest::prelude::*;

    use super::*;
    use crate::disk::codec::{fuzz::memberships, to_bytes};

    #[test]
    fn a_level_below_that_of_the_version_is_damage() {
        assert!(decode_applied(&[vec![APPLIED_VERSION], encode(&Applied::default())].concat()).is_err());
    }

    #[test]
    fn fuzz_what_was_applied() {
        let applied = (memberships(), made::<Applied>());
        let applied = applied.prop_map(|(membership, applied)| Applied { membership, ..applied });
        let newest = |applied: Applied| {
            let state = Meta { level: Level::NEWEST, ..applied.state };
            Applied { state, ..applied }
        };
        fuzz_values("stored states", applied.prop_map(newest), encode_applied, |bytes| decode_applied(bytes).ok());
        let before = (memberships(), made::<Applied<MetaBefore>>());
        let before = before.prop_map(|(membership, applied)| Applied { membership, ..applied });
        fuzz_values("states of format 3", before, to_bytes, |bytes| from_bytes::<Applied<MetaBefore>>(bytes).ok());
    }
}
