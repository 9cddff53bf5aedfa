//! Finds the rows that may not mean what they say once they are compared with the store: a price of 0, a row of an
//! outdated export, a row about another shop's item, and prices that are missing or far too low.

use super::{keys::Matched, kits, update};
use crate::{ChangedItems, Code, Entries, Faults, Notes, Remedy, StoredItem, messages::escaping::shown};

/// A price list is in doubt if it takes at least a quarter off most prices, and off at least this many.
const MIN_DEEP_CUTS: usize = 10;

pub(super) struct Doubts<'a> {
    file: &'a Entries,
    changed: Faults,
    other_items: Faults,
    prices: Option<Faults>,
}

impl<'a> Doubts<'a> {
    pub fn new(file: &'a Entries) -> Self {
        let keep = Remedy::new("changed_items", "keep", "to leave these items as they are now");
        let overwrite = Remedy::new("changed_items", "overwrite", "to give them the values of the file");
        let answers = vec![keep, overwrite];
        let other_items = Faults::about_rows(Code::OtherItem, answers.clone());
        Self { file, changed: Faults::about_rows(Code::ChangedItem, answers), other_items, prices: None }
    }

    /// Takes a price of 0 for a missing price, unless the user has decided or the item is on sale for free already. In
    /// the store's own format, 0 is a price, except that an export also writes it for an item that never had one.
    pub fn settle_zero_price(&self, (entry, item): &mut Matched<'_>, notes: &mut Notes) {
        let is_free = match item {
            _ if self.file.is_own_format => !item.is_some_and(StoredItem::may_be_unpriced),
            Some(item) => item.cost == 0 && !item.profile.off_sale,
            None => false,
        };
        if entry.cost != Some(0) || self.file.options.zero_price.is_some() || is_free {
            return;
        }
        entry.cost = None;
        let would_sell = entry.profile.on_sale.unwrap_or(item.is_none_or(|item| !item.profile.off_sale));
        let title = item.map_or(entry.label(), |item| &item.title);
        if self.file.is_partial {
            let note = notes.warn_of("rows with a price of 0, whose items keep their price", entry.line, title);
            note.offer("zero_price", "free", "if items with a price of 0 are free");
        } else if would_sell {
            let note = notes.warn_of("rows with a price of 0, not on sale", entry.line, title);
            note.offer("zero_price", "free", "if items with a price of 0 are free");
            entry.profile.on_sale = Some(false);
        }
    }

    /// Whether to leave out a row that has the id or number of an item, but neither its SKU nor its title. Each shop
    /// counts its ids from 1, so the row may be about another shop's item.
    pub fn is_other_item(&mut self, (entry, item): &Matched<'_>, notes: &mut Notes) -> bool {
        let Some(item) = item else { return false };
        let differs =
            |own: Option<&str>, stored: Option<&str>| own.zip(stored).is_some_and(|(own, stored)| own != stored);
        if !differs(entry.sku(), item.profile.sku.as_deref()) || !differs(entry.title.as_deref(), Some(&item.title)) {
            return false;
        }
        // An unchanged state proves that the row was exported from this item, and then edited.
        if entry.exported_state.as_deref().is_some_and(|state| state == item.state()) {
            return false;
        }
        if self.file.options.changed_items.is_none() {
            if self.other_items.count == 0 {
                let key = if entry.item_number.is_some() { "item_number=" } else { "source_id=" };
                let by_sku = Remedy::new("column", key, "if the file is of another shop or system: match by SKU");
                self.other_items.remedies.insert(0, by_sku);
            }
            let why = format!(
                "\"{}\" has the id of item {} (\"{}\"), but another SKU and another title",
                shown(entry.label()),
                item.item_number,
                shown(&item.title)
            );
            self.other_items.add(entry.line, why);
        }
        self.leaves_out(
            "rows that were left out, because their items have another SKU and title",
            entry.line,
            item,
            notes,
        )
    }

    /// Whether to leave out a row that would overwrite a change made since the export. That shows in its
    /// `exported_state`, or else in a price that its item had earlier.
    pub fn is_outdated(&mut self, (entry, item): &Matched<'_>, notes: &mut Notes) -> bool {
        let Some(item) = item else { return false };
        let is_reverted = |cost| cost != item.cost && self.file.former_prices.contains(&(item.item_number, cost));
        let differs = || kits::differ(entry, item) || update(entry.clone(), item, &mut Notes::default()).is_some();
        let why = match entry.exported_state.as_deref() {
            Some(state) if differs() && state != item.state() => {
                "has changed since the export, and this row would overwrite that"
            }
            _ if entry.cost.is_some_and(is_reverted) => {
                "would get an earlier price back, so it may have changed since the export"
            }
            _ => return false,
        };
        if self.file.options.changed_items.is_none() {
            self.changed.add(entry.line, format!("\"{}\" {why}", shown(&item.title)));
        }
        self.leaves_out(
            "rows that were left out, because their items have changed since the export",
            entry.line,
            item,
            notes,
        )
    }

    /// Follows the user's answer about changed items. Until there is one, the row is left out, so that it raises no
    /// further questions.
    fn leaves_out(&self, warning: &'static str, line: u64, item: &StoredItem, notes: &mut Notes) -> bool {
        let is_left_out = self.file.options.changed_items != Some(ChangedItems::Overwrite);
        if is_left_out {
            notes.warn_of(warning, line, &item.title);
        }
        is_left_out
    }

    /// Asks for the price column if a new item has no price, or if most prices fall as they would with a trade list.
    pub fn check_prices(&mut self, rows: &[Matched<'_>]) {
        let answers = &self.file.answers;
        if rows.iter().any(|(entry, item)| item.is_none() && entry.cost.is_none()) {
            self.prices.clone_from(&answers.missing_prices);
        }
        let prices = rows.iter().filter_map(|(entry, item)| Some(((*item)?.cost, entry.cost?)));
        let cuts = prices.clone().filter(|(before, after)| *before > 0 && after * 4 <= before * 3).count();
        let all = prices.count();
        if cuts >= MIN_DEEP_CUTS && cuts * 2 > all && !answers.deep_cuts.is_empty() {
            let why =
                format!("{cuts} of {all} prices would fall by a quarter or more, so they may be what the shop pays");
            self.prices = Some(Faults::question(Code::Column, 1, why, answers.deep_cuts.clone()));
        }
    }

    pub fn questions(self) -> impl Iterator<Item = Faults> {
        [self.other_items, self.changed].into_iter().chain(self.prices)
    }
}
