//! The version of the rules by which an entry is applied.
//!
//! Each entry in the log names its level, and the rules and stored formats of a level never change: a new rule gets a
//! new level. So a replica that applies an entry after an upgrade decides like those that applied it before. The group
//! reaches a level only when all members know it. Until then a program of before the upgrade can read what is stored,
//! so a replica can go back.

mod features;

use catalog_model::Version;
use serde::{Deserialize, Serialize};

pub(crate) use self::features::Feature;

/// The rules of an entry, by the number that is in the log. Append-only.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Default, Serialize, Deserialize)]
#[repr(u8)]
pub enum Level {
    /// The commands of an entry are numbered from 0. An item without a number gets the greatest number plus one, and is
    /// refused once the greatest possible number is taken.
    #[default]
    One = 1,
    /// The commands of an entry are numbered from a value that its time determines. An item without a number gets one as long
    /// as any is free.
    Two = 2,
    /// Outcomes of commands with client-chosen keys are remembered for a day, see `idempotency/keys.rs`.
    Three = 3,
    /// Entries without commands may have a time, and each entry with one ends holds that are due, see `holds/rules.rs`.
    Four = 4,
    /// The group has an id, which tells its replicas from those of before a restore.
    Five = 5,
    /// Entries have [`catalog_model::v2`] commands, and rows may have optional fields. Cancelled orders and released holds are
    /// marked, ended holds are kept for three days, live holds count towards a new limit, and the store's time runs while it is idle.
    Six = 6,
    /// A pause keeps a waiting list and its opening, and a restore pauses sales. Orders keep their currency and options, and can go
    /// ahead of a list. Erasure ends places. Versions tell which group made them. Shipments and locations. Subscriptions,
    /// references, and prices of lines. A withdrawn item keeps its revision.
    Seven = 7,
    /// Shipments are records that can be corrected. Units that were sold untracked are ordinary ones once tracking starts. A return
    /// leaves unshipped units where they are. A stocked location can stop selling.
    Eight = 8,
    /// Owed and promised units, and orders of other channels. The shelf stays right while an item is untracked. A hold can shrink
    /// while others wait, and a place outlasts the closing of the location that holds its units.
    Nine = 9,
    /// Baskets with exact amounts, returns by line, refunds, and kits. A channel's order keeps the units that have left,
    /// and has corrections and warnings. Tracking an item accounts for all its shelves. Erasure by age. Holds and
    /// places keep the name of their token.
    Ten = 10,
    /// The journal has each location's shelf. Orders stay right when the tracking, the shipping or the parts of their
    /// items change, and when an item is withdrawn. A return moves the share of an earlier refund.
    Eleven = 11,
}

const _: () = assert!(Level::NEWEST as u8 == catalog_model::wire::NEWEST_LEVEL);

impl Level {
    pub const NEWEST: Self = Self::Eleven;
    /// The lowest level of new entries. All programs that can share a group know it.
    pub const LOWEST_WRITTEN: Self = Self::Four;

    /// The level with this number, if this program knows it.
    pub fn of(number: u8) -> Option<Self> {
        [
            Self::One,
            Self::Two,
            Self::Three,
            Self::Four,
            Self::Five,
            Self::Six,
            Self::Seven,
            Self::Eight,
            Self::Nine,
            Self::Ten,
            Self::Eleven,
        ]
        .into_iter()
        .find(|level| *level as u8 == number)
    }

    /// The version of the storage format in which the state of a group of this level is kept.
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
        }
    }

    /// The `n` of the first command of an entry that was proposed at `time_ms` in `group`.
    ///
    /// An entity tag consists of a revision and an `n`. In a store that is set up again, revisions start again at 1. Since `n`
    /// depends on the group, or below level 7 on the time, no tag of the old store is valid in the new one.
    pub(super) fn first_n(self, time_ms: u64, group: u128) -> u32 {
        /// 2^64 divided by the golden ratio, which maps times close together to values far apart.
        const SPREAD: u64 = 0x9E37_79B9_7F4A_7C15;
        // 31 bits, so that adding the number of commands cannot overflow.
        match self {
            Self::One => 0,
            Self::Two | Self::Three | Self::Four | Self::Five | Self::Six => {
                (time_ms.wrapping_mul(SPREAD) >> 33) as u32
            }
            Self::Seven | Self::Eight | Self::Nine | Self::Ten | Self::Eleven => (group >> 97) as u32,
        }
    }
}

/// Whether `group` has made a version, at level 7 or later. Of two unrelated groups, one pair in 65,536 is mistaken.
pub(crate) fn is_of_group(version: Version, group: u128) -> bool {
    /// More than the commands and steps of any entry.
    const MAX_CHANGES: u32 = 1 << 15;
    group != 0 && version.n.wrapping_sub(Level::Seven.first_n(0, group)) < MAX_CHANGES
}
