//! Feature levels: the versions of the rules by which log entries are applied.
//!
//! Each log entry specifies its level, and the rules and stored formats of a level never change: a new rule gets a new
//! level. So a replica that applies an entry after an upgrade decides like the replicas that applied it before. The
//! group moves to a level only when all members support it. Until then the previous release can read the stored data,
//! so a replica can be rolled back.
//!
//! The rules of levels below [`Level::OLDEST_LIVE`] stay for stored data: logs and archives hold commands, not their
//! effects.

mod features;

use catalog_model::Version;
use serde::{Deserialize, Serialize};

pub(crate) use self::features::Feature;

/// A feature level: the version of the rules by which a log entry is applied. Levels are stored in the log, so variants
/// may only be appended.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[repr(u8)]
pub enum Level {
    /// The commands of a log entry are numbered from 0. An item added without a number gets the greatest number plus
    /// one, and is refused once the greatest possible number is used.
    #[default]
    One = 1,
    /// The commands of a log entry are numbered from a value derived from the entry's time. An item added without a
    /// number gets a number as long as any is free.
    Two = 2,
    /// The outcomes of commands with client-chosen idempotency keys are stored for a day: see `idempotency/keys.rs`.
    Three = 3,
    /// Log entries without commands may have a timestamp, and every entry with a timestamp ends expired holds: see
    /// `holds/rules.rs`.
    Four = 4,
    /// The Raft group has an id, which distinguishes its replicas from replicas that predate a restore.
    Five = 5,
    /// Log entries contain [`catalog_model::v2`] commands, and rows may have optional fields. Cancelled orders and
    /// released holds are marked as such. Ended holds are kept for three days. Live holds count towards a new purchase
    /// limit. The store's time advances while the store is idle.
    Six = 6,
    /// Pausing a sale preserves its waiting list and opening time, and a restore pauses sales. Orders store their
    /// currency and options, and can bypass a waiting list. Erasure ends waiting-list entries. Versions identify the
    /// Raft group that created them. A withdrawn item keeps its revision. Adds shipments, locations, webhooks, order
    /// references and line prices.
    Seven = 7,
    /// Shipments are stored as records that can be corrected. Units sold while an item was untracked become ordinary
    /// units once tracking starts. A return leaves unshipped units at their location. A location with stock can stop
    /// selling.
    Eight = 8,
    /// Adds owed and promised units, and orders from external channels. Shelf quantities stay correct while an item is
    /// untracked. A hold can shrink while others wait. A waiting-list entry survives when the location that holds its
    /// units stops selling.
    Nine = 9,
    /// Adds baskets with exact amounts, returns by line, refunds, kits and erasure by age. A channel order keeps its
    /// shipped units, and can have corrections and warnings. Tracking an item accounts for all its shelves. Holds and
    /// waiting-list entries store the name of their token.
    Ten = 10,
    /// The journal records each location's shelf quantity. Orders stay correct when the tracking, shipping or parts of
    /// their items change, and when an item is withdrawn. A return moves its items' share of an earlier refund to the
    /// other items.
    Eleven = 11,
    /// A request that could mean two things is refused. The keys of writes that move stock or money are kept for ever.
    Twelve = 12,
}

const _: () = assert!(Level::NEWEST as u8 == catalog_model::levels::NEWEST_LEVEL);
const _: () = assert!(Level::OLDEST_LIVE as u8 == catalog_model::levels::OLDEST_LIVE_LEVEL);

impl Level {
    pub const NEWEST: Self = Self::Twelve;
    /// The feature level of the previous release. No new log entry has a lower level, and a store that has one is
    /// raised to this level before it serves.
    pub const OLDEST_LIVE: Self = Self::Eleven;

    /// The feature level with this number, or `None` if this release does not support it.
    pub fn of(number: u8) -> Option<Self> {
        use Level::{Eight, Eleven, Five, Four, Nine, One, Seven, Six, Ten, Three, Twelve, Two};
        let all = [One, Two, Three, Four, Five, Six, Seven, Eight, Nine, Ten, Eleven, Twelve];
        all.into_iter().find(|level| *level as u8 == number)
    }

    /// The version of the storage format that a store at this feature level uses.
    pub const fn format(self) -> u32 {
        match self {
            Self::One | Self::Two | Self::Three | Self::Four => 5,
            Self::Five => 6,
            Self::Six => 7,
            Self::Seven => 8,
            Self::Eight => 9,
            Self::Nine => 10,
            Self::Ten => 11,
            Self::Eleven => 12,
            Self::Twelve => 13,
        }
    }

    /// The `n` in the version of the first command of a log entry that was proposed at `time_ms` in the Raft group
    /// `group`.
    ///
    /// An entity tag consists of a revision and an `n`. In a store that is set up again, revisions restart at 1. Since
    /// `n` depends on the group (or, below level 7, on the time), no tag of the old store is valid in the new store.
    pub(super) fn first_n(self, time_ms: u64, group: u128) -> u32 {
        /// 2^64 divided by the golden ratio, which maps times close together to values far apart.
        const SPREAD: u64 = 0x9E37_79B9_7F4A_7C15;
        // The result has 31 bits, so that adding the number of commands cannot overflow a `u32`.
        match self {
            Self::One => 0,
            Self::Two | Self::Three | Self::Four | Self::Five | Self::Six => {
                (time_ms.wrapping_mul(SPREAD) >> 33) as u32
            }
            Self::Seven | Self::Eight | Self::Nine | Self::Ten | Self::Eleven | Self::Twelve => (group >> 97) as u32,
        }
    }
}

/// Whether the Raft group `group` created `version`. Valid from feature level 7. One in 65,536 pairs of unrelated
/// groups gives a false positive.
pub(crate) fn is_of_group(version: Version, group: u128) -> bool {
    /// An upper bound on the number of commands and background steps in one log entry.
    const MAX_CHANGES: u32 = 1 << 15;
    group != 0 && version.n.wrapping_sub(Level::Seven.first_n(0, group)) < MAX_CHANGES
}
