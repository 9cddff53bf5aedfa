//! Finds the rows whose default interpretation may not be what the user wants: an empty stock cell, a price of 0, and a
//! row of an outdated export.

use std::collections::HashSet;

use crate::{
    BlankStock, ChangedItems, Entries, Entry, Faults, Remedy, StoredItem,
    messages::{escaping::shown, notes::Notes},
};

/// The warning for rows that would restore an item's earlier price, in an export without the column `exported_state`.
pub const REVERTED_PRICES: &str =
    "rows that set a price back to an earlier one, as an outdated export does (--changed-items keep leaves them out)";

pub(super) struct Doubts {
    blank_stock: Option<BlankStock>,
    changed_items: Option<ChangedItems>,
    former_prices: HashSet<(u64, u64)>,
    asks_about_zero: bool,
    is_own_format: bool,
    blank: Faults,
    free: Faults,
    changed: Faults,
}

impl Doubts {
    pub fn new(file: &mut Entries) -> Self {
        Self {
            blank_stock: file.options.blank_stock,
            changed_items: file.options.changed_items,
            former_prices: std::mem::take(&mut file.former_prices),
            asks_about_zero: file.options.zero_price.is_none(),
            is_own_format: file.is_own_format,
            blank: Faults { has_one_cause: true, ..Faults::default() },
            free: Faults { has_one_cause: true, ..Faults::default() },
            changed: Faults::default(),
        }
    }

    /// Applies `--blank-stock` to a new item whose stock cell is empty, or records a question if the option was not
    /// given.
    pub fn settle_stock(&mut self, entry: &mut Entry) {
        match self.blank_stock {
            Some(BlankStock::Zero) if entry.is_stock_blank => entry.on_hand = Some(0),
            None if entry.is_stock_blank => {
                let why =
                    format!("the stock of \"{}\" is empty, which may mean none or unlimited", shown(entry.label()));
                self.blank.add(entry.line, why);
            }
            _ => {}
        }
    }

    /// Records a question if the row would put an item on sale at a price of 0, unless the item is already on sale for
    /// free. In the store's own format, a 0 is in doubt only if the export may have written it for an item without a
    /// price.
    pub fn check_price(&mut self, entry: &Entry, item: Option<&StoredItem>, notes: &mut Notes) {
        if self.is_own_format && !item.is_some_and(StoredItem::may_be_unpriced) {
            return;
        }
        let was_on_sale = item.is_none_or(|item| !item.profile.off_sale);
        let was_free = item.is_some_and(|item| item.cost == 0) && was_on_sale;
        if self.asks_about_zero && entry.cost == Some(0) && entry.profile.on_sale.unwrap_or(was_on_sale) && !was_free {
            let title = item.map_or(entry.label(), |item| &item.title);
            if self.is_own_format {
                notes.warn_of("items that go on sale at a price of 0, which are free", entry.line, title);
            }
            self.free
                .add(entry.line, format!("the price of \"{}\" is 0, which may mean free or unknown", shown(title)));
        }
    }

    /// Whether it is possible to detect that this row is outdated, from its `exported_state` or from the journal's
    /// earlier prices.
    pub fn may_concern(&self, entry: &Entry) -> bool {
        entry.exported_state.is_some() || !self.former_prices.is_empty()
    }

    /// Whether a row that differs from its item is allowed to change it. An outdated row follows `--changed-items`.
    /// Without that option, it is allowed with a warning and a question.
    pub fn may_change(&mut self, entry: &Entry, item: &StoredItem, notes: &mut Notes) -> bool {
        let is_outdated = entry.exported_state.as_deref().is_some_and(|state| state != item.state());
        let is_reverted =
            entry.cost.is_some_and(|cost| cost != item.cost && self.former_prices.contains(&(item.item_number, cost)));
        let (warning, why) = match self.changed_items {
            _ if !is_outdated && !is_reverted => return true,
            Some(ChangedItems::Overwrite) => return true,
            Some(ChangedItems::Keep) => {
                let warning = "rows that were left out, because their items have changed since the export";
                notes.warn_of(warning, entry.line, &item.title);
                return false;
            }
            None if is_outdated => (
                "rows that overwrite a change made since the export (--changed-items keep leaves them out)",
                "has changed since the export, and this row would overwrite that",
            ),
            None => (REVERTED_PRICES, "would get an earlier price back, so it may have changed since the export"),
        };
        notes.warn_of(warning, entry.line, &item.title);
        self.changed.add(entry.line, format!("\"{}\" {why}", shown(&item.title)));
        true
    }

    pub fn questions(mut self) -> impl Iterator<Item = Faults> {
        self.blank.remedies = vec![
            Remedy::new("--blank-stock", "zero", "if these items are sold out"),
            Remedy::new("--blank-stock", "untracked", "if these items never run out"),
        ];
        self.free.remedies = vec![
            Remedy::new("--zero-price", "missing", "if these items have no price yet"),
            Remedy::new("--zero-price", "free", "if these items are free"),
        ];
        self.changed.remedies = vec![
            Remedy::new("--changed-items", "keep", "to leave these items as they are now"),
            Remedy::new("--changed-items", "overwrite", "to give them the values of the file"),
        ];
        [self.blank, self.free, self.changed].into_iter().filter(|question| question.count > 0)
    }
}
