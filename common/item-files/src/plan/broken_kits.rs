//! Imports exported kits that have a withdrawn part.
//!
//! An export names a withdrawn part by its item number, and has no row for it. No store accepts that part in a kit, and
//! the remaining parts alone would be a different product. So a new item is imported without parts, with no stock, and
//! not on sale.

use std::collections::HashSet;

use super::{keys::Matched, kits};
use crate::{StoredItem, messages::notes::Notes, write_parts};

const WITHOUT_PARTS: &str = "kits with a withdrawn or unknown part, imported without parts and not on sale (give them \
    parts, then put them on sale)";
const STILL_BROKEN: &str = "kits with a withdrawn part, which cannot be sold (give them other parts)";

pub(super) fn settle(rows: &mut [Matched<'_>], store: &[StoredItem], notes: &mut Notes) {
    if !rows.iter().any(|(entry, _)| entry.is_kit()) {
        return;
    }
    let mut numbers: HashSet<_> = store.iter().map(|item| item.item_number).collect();
    numbers.extend(rows.iter().filter_map(|(entry, _)| entry.item_number));
    for (entry, item) in rows {
        let parts = entry.parts.as_deref().unwrap_or_default();
        let Some(gone) = parts.iter().find(|part| part.sku.is_none() && !numbers.contains(&part.item_number)) else {
            continue;
        };
        let figures = format!("no item #{} for {}", gone.item_number, write_parts(parts));
        match item {
            Some(kit) if kit.is_kit() => {
                if !kits::differ(entry, kit) {
                    notes.warn_with(STILL_BROKEN, entry.line, entry.label(), &figures);
                }
                continue;
            }
            // Leave the row to be refused later: a mistyped part must not take an existing item off sale.
            Some(item) if !item.profile.off_sale => continue,
            // An existing item that is off sale may have been added by an earlier import of this file, so treat it the
            // same way.
            Some(_) => {}
            None => entry.on_hand = Some(0),
        }
        entry.parts = None;
        entry.profile.on_sale = Some(false);
        notes.warn_with(WITHOUT_PARTS, entry.line, entry.label(), &figures);
    }
}
