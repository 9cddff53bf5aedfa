//! Takes in the exported kits that have a withdrawn part.
//!
//! An export names such a part by its number, and has no row for it. No store accepts that part for a kit, and the other
//! parts alone would be another product. So a new item gets no parts, and has neither units nor a place on sale.

use std::collections::HashSet;

use super::{keys::Matched, kits};
use crate::{StoredItem, notes::Notes, write_parts};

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
            // The row is refused, because a mistyped part must not stop the sale of an item.
            Some(item) if !item.profile.off_sale => continue,
            // An earlier import of this file may have added it.
            Some(_) => {}
            None => entry.on_hand = Some(0),
        }
        entry.parts = None;
        entry.profile.on_sale = Some(false);
        notes.warn_with(WITHOUT_PARTS, entry.line, entry.label(), &figures);
    }
}
