//! Checks that a backup's stock, orders and journal agree (reconciliation), and prints the result. Used by `backup
//! --check` and `archive verify`.

use std::{
    io::{self, Read},
    path::Path,
};

use plain_text::grouped;
use snapshot_file::{Contents, Reconciliation};

use crate::{
    failure::Failure,
    output::{Output, warn},
};

/// How many bytes of order data the reconciliation keeps in memory before it spills to a temporary file. The limit is
/// generous because a container may have no folder for temporary files.
const SPILL_BYTES: usize = 32 << 20;

/// Verifies and reconciles a backup. A large backup needs an unnamed temporary file in the folder `scratch`.
pub fn check(backup: &mut dyn Read, scratch: &Path) -> io::Result<(Contents, Reconciliation)> {
    snapshot_file::check_and_reconcile(backup, Box::new(tempfile::spooled_tempfile_in(SPILL_BYTES, scratch)))
}

pub fn print(out: &mut Output, books: &Reconciliation) -> Result<(), Failure> {
    let not_checked = &books.not_checked;
    if let Some(why) = &not_checked.everything {
        return out.line(format_args!("not checked: the books, because {why}"));
    }
    out.line(format_args!(
        "reconciled the books of {}: {}",
        counted(books.items, "item"),
        counted(books.difference_count, "difference")
    ))?;
    for difference in &books.differences {
        out.line(format_args!("difference: {difference}"))?;
    }
    let unlisted = books.difference_count - books.differences.len() as u64;
    if unlisted > 0 {
        out.line(format_args!("and {} more", grouped(unlisted)))?;
    }
    for (count, noun, which) in [
        (not_checked.untracked_items, "item", "without tracking"),
        (not_checked.items_without_opening, "item", "without an opening entry"),
        (not_checked.orders_before_journal, "order", "from before the journal"),
    ] {
        if count > 0 {
            out.line(format_args!("not checked: the stock movements of {} {which}", counted(count, noun)))?;
        }
    }
    Ok(())
}

pub fn warn_of_differences(books: &Reconciliation) {
    if books.difference_count > 0 {
        warn(format_args!(
            "the books have {}. The data can be restored all the same. For the next steps, see \
             \"Reconciliation\", docs/operator/backup.md in the manual",
            counted(books.difference_count, "difference")
        ));
    }
}

fn counted(count: u64, noun: &str) -> String {
    if count == 1 { format!("1 {noun}") } else { format!("{} {noun}s", grouped(count)) }
}
