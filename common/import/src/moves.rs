//! Finds in the journal which shelves have moved since a count sheet was made.
//!
//! The journal is read from the sheet's oldest revision on, so the work grows with what has happened since, and not
//! with the store. It is read without a filter by location, because one line has the shelf changes of a whole request.

use std::collections::BTreeSet;

use catalog_model::v2::Cursor;
use http_api::json::JournalEntry;
use item_files::ShelfMoves;

/// Collects [`ShelfMoves`] from pages of the journal. If the store does not know the first cursor, use the default
/// moves instead.
#[derive(Debug)]
pub struct MoveReader {
    wanted: BTreeSet<Cursor>,
    moves: ShelfMoves,
    pages: usize,
    is_complete: bool,
}

impl MoveReader {
    /// A sheet whose revision lies further back is too old to be checked.
    const MAX_PAGES: usize = 500;

    /// Returns the reader and the cursor after which to read, or `None` if there are no `revisions`.
    pub fn since(revisions: BTreeSet<Cursor>) -> Option<(Self, Cursor)> {
        let oldest = *revisions.first()?;
        let moves = ShelfMoves { revisions: [oldest].into(), present: Some(oldest), ..ShelfMoves::default() };
        Some((Self { wanted: revisions, moves, pages: 0, is_complete: false }, oldest))
    }

    /// Records one page of the journal. Returns whether the next page should be read.
    pub fn add(&mut self, entries: &[JournalEntry], has_more: bool) -> bool {
        for entry in entries {
            let Ok(cursor) = entry.cursor.parse::<Cursor>() else { return false };
            self.moves.present = Some(cursor);
            self.moves.revisions.extend(self.wanted.get(&cursor));
            for line in &entry.lines {
                for shelf in line.shelves.iter().filter(|shelf| shelf.shelf_change != 0) {
                    self.moves.last_moves.entry(line.item_number).or_default().insert(shelf.location.clone(), cursor);
                }
            }
        }
        self.pages += 1;
        self.is_complete = !has_more;
        has_more && self.pages < Self::MAX_PAGES
    }

    /// The moves. They know no revision unless the journal was read to its end.
    pub fn finish(self) -> ShelfMoves {
        if self.is_complete { self.moves } else { ShelfMoves::default() }
    }
}
