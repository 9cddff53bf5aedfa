//! Decides what a file may do to existing items. Nothing is overwritten by default, so a file that matches any must
//! have a purpose: new products, a price list, a count, a delivery or a full catalogue.

use super::keys::Matched;
use crate::{Code, Entries, ExistingItems, Faults, Remedy, StockUse};

#[derive(Clone, Copy)]
pub(super) struct Purpose {
    /// Whether existing items may change at all.
    pub updates: bool,
    pub sets_stock: bool,
}

impl Purpose {
    pub fn of(file: &Entries) -> Self {
        let existing = file.options.existing;
        // A count sheet says itself what it is for, and overwrites only the figures that it expects.
        let is_count_sheet = file.is_partial
            && !file.has_prices
            && file.entries.iter().any(|entry| entry.expected.is_some())
            && file.entries.iter().all(|entry| entry.on_hand.is_none() || entry.expected.is_some());
        let sets_stock = match file.options.stock {
            Some(stock) => stock == StockUse::Set,
            None => is_count_sheet && matches!(existing, None | Some(ExistingItems::Update)),
        };
        Self {
            updates: sets_stock || matches!(existing, Some(ExistingItems::Prices | ExistingItems::Update)),
            sets_stock,
        }
    }

    /// Fails with a question if the options leave open what the file is for. It is asked alone, because all other
    /// questions depend on the answer.
    pub fn check(self, file: &Entries, rows: &[Matched<'_>]) -> Result<(), Faults> {
        let mut matched = rows.iter().filter_map(|(entry, item)| Some((entry, (*item)?)));
        if !self.updates && file.options.existing != Some(ExistingItems::Keep) {
            let mut question = Faults { has_one_cause: true, ..Faults::about_rows(Code::Purpose, purposes(file)) };
            for (entry, item) in matched {
                question
                    .add(entry.line, format!("item {} is there already: say what the file is for", item.item_number));
            }
            return Faults::ask_all([question]);
        }
        if file.options.existing != Some(ExistingItems::Update) {
            return Ok(());
        }
        let is_stock_open = file.options.stock.is_none() && !self.sets_stock;
        let quantities =
            file.answers.ambiguous_quantities.as_deref().or(file.is_partial.then_some("the stock in the file"));
        if let Some(quantities) = quantities.filter(|_| is_stock_open)
            && matched.any(|(entry, _)| entry.on_hand.is_some())
        {
            let neither = Remedy::new("stock", "keep", "if it is neither: the stock stays");
            let why = format!("is {quantities} a count or a delivery?");
            return Err(Faults::question(Code::Purpose, 1, why, vec![count(), delivery(), neither]));
        }
        ask_about_price_list(file, rows)
    }
}

/// The purposes that the file's columns allow.
fn purposes(file: &Entries) -> Vec<Remedy> {
    let prices = Remedy::new("existing", "prices", "if it is a price list: only prices change");
    let catalogue = Remedy::new("existing", "update", "if it is your full catalogue: all but the stock changes");
    let (with_stock, condition) = if file.is_partial {
        ("prices", "if it has both your prices and a count")
    } else {
        ("update", "if it is your full catalogue, with a count")
    };
    let catalogue =
        if file.answers.ambiguous_quantities.is_some() { catalogue.and("stock", "keep") } else { catalogue };
    let all = [
        (!file.is_partial, Remedy::new("existing", "keep", "if it has new products: existing items stay as they are")),
        (file.has_prices, prices),
        (file.has_stock, count()),
        (file.has_stock && !file.is_shelf, delivery()),
        (!file.is_partial, catalogue),
        (
            file.has_stock && (file.has_prices || !file.is_partial),
            Remedy::new("existing", with_stock, condition).and("stock", "set"),
        ),
    ];
    all.into_iter().filter_map(|(fits, remedy)| fits.then_some(remedy)).collect()
}

fn count() -> Remedy {
    Remedy::new("stock", "set", "if it is a count: the units replace the stock")
}

fn delivery() -> Remedy {
    Remedy::new("stock", "add", "if it is a delivery: the units are added, and prices stay")
}

/// Asks whether a table that is imported as the full catalogue is a supplier's price list. Such a list has products
/// that the shop does not stock, and its own spelling of the titles.
fn ask_about_price_list(file: &Entries, rows: &[Matched<'_>]) -> Result<(), Faults> {
    let Some(own_catalogue) = file.answers.own_catalogue.clone().filter(|_| file.has_prices) else { return Ok(()) };
    let added = rows.iter().filter(|(_, item)| item.is_none()).count();
    let matched = rows.len() - added;
    let is_renamed = |(entry, item): &&Matched<'_>| {
        item.zip(entry.title.as_deref()).is_some_and(|(item, title)| !item.title.starts_with(title))
    };
    let renamed = rows.iter().filter(is_renamed).count();
    let adds_without_stock = added > 0 && !file.has_stock && file.options.blank_stock.is_none();
    let renames_most = renamed * 2 > matched && renamed + added > 1;
    if matched == 0 || !(adds_without_stock || renames_most) {
        return Ok(());
    }
    let why = format!(
        "this may be a supplier's price list: of its {} rows, {added} would add an item, and {renamed} would rename one",
        rows.len()
    );
    let prices =
        Remedy::new("existing", "prices", "if it is a price list: only prices change, and unknown rows are skipped");
    Err(Faults::question(Code::Purpose, 1, why, vec![prices, own_catalogue]))
}
