//! The feed of changed items: each item once, in the order of its last change.

use std::{fmt, str::FromStr};

use serde::{Deserialize, Serialize};

use crate::{ItemNumber, Revision};

/// A position in the feed of changed items. Its text form is `c<history>-<revision>-<item>`.
#[derive(Debug, Clone, Copy, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
pub struct ChangeCursor {
    /// Identifies the store that issued the cursor. It differs between stores, and changes when a store is restored.
    pub history: u32,
    /// The revision at which the item at this position of the feed last changed.
    pub revision: Revision,
    /// The number of the item at this position of the feed, or [`ItemNumber::MAX`] for the position after all items of
    /// the revision.
    pub item_number: ItemNumber,
}

impl fmt::Display for ChangeCursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "c{:08x}-{}", self.history, self.revision)?;
        if self.item_number == ItemNumber::MAX { Ok(()) } else { write!(f, "-{}", self.item_number) }
    }
}

/// The error for a text that cannot be parsed as a [`ChangeCursor`].
#[derive(Debug, Clone, Copy, PartialEq, Eq, thiserror::Error)]
#[error("not a cursor of changed items: use the `next` of a page")]
pub struct InvalidChangeCursor;

impl FromStr for ChangeCursor {
    type Err = InvalidChangeCursor;

    fn from_str(text: &str) -> Result<Self, InvalidChangeCursor> {
        let parse = || {
            let mut parts = text.strip_prefix('c')?.splitn(3, '-');
            let history = u32::from_str_radix(parts.next()?, 16).ok()?;
            let revision = parts.next()?.parse().ok()?;
            let item_number = parts.next().map_or(Ok(ItemNumber::MAX), str::parse).ok()?;
            Some(Self { history, revision, item_number })
        };
        parse().ok_or(InvalidChangeCursor)
    }
}

crate::record! {
    /// Which changed items to list.
    #[derive(Hash)]
    #[non_exhaustive]
    pub struct ChangeQuery: Request {
        /// Lists only items that changed after this position of the feed. `None` lists all items.
        after: Option<ChangeCursor>,
        /// The maximum number of items. With 0, the page contains only the cursor of the feed's end.
        limit: u32,
    }
    optional {
        /// Omits the items' attributes from the response.
        without_attributes: bool = (tag 1, level 7),
    }
}
