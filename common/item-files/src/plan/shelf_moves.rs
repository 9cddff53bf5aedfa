//! The revision that each row of a count sheet carries, and the shelves that have moved since such a revision.
//!
//! A revision is the cursor of the journal's newest entry at the time of the export. Unlike a plain number, a cursor
//! shows whether it is of this store's history.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::v2::Cursor;
use serde::{Deserialize, Serialize};

pub(crate) const REVISION_COLUMN: &str = "sheet_revision";

/// The text of a revision. It starts with a letter, so that spreadsheets do not take it for a date.
pub(crate) fn write_revision(revision: Cursor) -> String {
    format!("r{revision}")
}

pub(crate) fn parse_revision(text: &str) -> Option<Cursor> {
    text.strip_prefix(['r', 'R'])?.parse().ok()
}

/// What a part of the journal says about the shelves. The default value knows no revision, so it vouches for no row.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
pub struct ShelfMoves {
    /// The revisions that are in the journal, and since which all entries were read.
    pub revisions: BTreeSet<Cursor>,
    /// The last entry that changed each shelf, by item number and location.
    pub last_moves: BTreeMap<u64, BTreeMap<String, Cursor>>,
    /// The revision of a sheet that is exported now.
    pub present: Option<Cursor>,
}

impl ShelfMoves {
    /// Whether units have reached or left a shelf since `revision`. `None` if that is unknown.
    pub fn has_moved(&self, item_number: u64, location: &str, revision: Cursor) -> Option<bool> {
        let last_move = self.last_moves.get(&item_number).and_then(|shelves| shelves.get(location));
        self.revisions.contains(&revision).then(|| last_move.is_some_and(|cursor| *cursor > revision))
    }
}
