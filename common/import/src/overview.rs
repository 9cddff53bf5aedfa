//! The figures by which a person judges a plan before confirming it.

use item_files::{Plan, Step, StoredItem};
use money::Currency;

use crate::words::{price_in, quoted};

/// How many of the largest rises, and of the largest falls, are named.
const LARGEST: usize = 3;

/// What one or more plans change, in all.
#[derive(Debug, Default)]
pub struct Overview {
    pub added: u64,
    added_units: u128,
    added_off_sale: u64,
    added_untracked: u64,
    /// The existing items that change in any way.
    pub updated: u64,
    pub(crate) withdrawn: u64,
    rises: PriceChanges,
    falls: PriceChanges,
    restocked: u64,
    units_before: u128,
    units_after: u128,
    renamed: u64,
    first_renaming: Option<String>,
    put_on_sale: u64,
    taken_off_sale: u64,
    untracked: u64,
    /// The items of which any other field changes.
    otherwise_changed: u64,
}

#[derive(Debug, Default)]
struct PriceChanges {
    count: u64,
    /// The title and both prices of the changes by the largest factors, the largest first.
    largest: Vec<(String, u64, u64)>,
}

impl PriceChanges {
    fn add(&mut self, title: &str, before: u64, after: u64) {
        let factor = |one: u64, other: u64| one.max(other) as f64 / one.min(other) as f64;
        let at = self.largest.partition_point(|(_, one, other)| factor(*one, *other) >= factor(before, after));
        if at < LARGEST {
            self.largest.insert(at, (title.to_owned(), before, after));
            self.largest.truncate(LARGEST);
        }
        self.count += 1;
    }

    fn sentence(&self, verb: &str, currency: Option<Currency>) -> Option<String> {
        let change = |(title, before, after): &(String, u64, u64)| {
            let percent = (*after as f64 / *before as f64 - 1.0) * 100.0;
            let percent = if *before > 0 { format!(" ({percent:+.0} %)") } else { String::new() };
            format!("{} from {} to {}{percent}", quoted(title), price_in(currency, *before), price_in(currency, *after))
        };
        let largest: Vec<_> = self.largest.iter().map(change).collect();
        let most = if self.count > largest.len() as u64 { ", most of all" } else { ":" };
        (self.count > 0).then(|| format!("prices that {verb}: {}{most} {}", self.count, largest.join(", ")))
    }
}

impl Overview {
    pub fn add(&mut self, plan: &Plan<'_>) {
        plan.steps.iter().for_each(|step| self.add_step(step));
        self.updated += plan.only_counted;
        for counts in plan.counts.chunk_by(|one, next| one.before.item_number == next.before.item_number) {
            self.add_stock(counts.iter().map(|count| (count.stored, count.on_hand)));
        }
        for receipts in plan.receipts.chunk_by(|one, next| one.item.item_number == next.item.item_number) {
            self.add_stock(receipts.iter().map(|receipt| {
                let before = receipt.item.units(receipt.location.as_deref(), true);
                (before, before + receipt.units)
            }));
        }
    }

    /// Adds one item's units before and after, at each location that changes.
    pub(crate) fn add_stock(&mut self, units: impl Iterator<Item = (u64, u64)>) {
        self.restocked += 1;
        for (before, after) in units {
            self.units_before += u128::from(before);
            self.units_after += u128::from(after);
        }
    }

    fn add_step(&mut self, Step { before, row, .. }: &Step<'_>) {
        let mut patch = row.profile.as_deref().cloned().unwrap_or_default();
        let on_sale = patch.on_sale.take();
        let is_untracked = patch.tracked.take() == Some(false);
        let Some(StoredItem { title, cost, .. }) = before else {
            self.added += 1;
            self.added_units += u128::from(row.quantity + row.elsewhere.iter().map(|(_, units)| units).sum::<u64>());
            self.added_off_sale += u64::from(on_sale == Some(false));
            self.added_untracked += u64::from(is_untracked);
            return;
        };
        self.updated += 1;
        if row.cost != *cost {
            let changes = if row.cost > *cost { &mut self.rises } else { &mut self.falls };
            changes.add(title, *cost, row.cost);
        }
        if !row.keep_title {
            self.renamed += 1;
            self.first_renaming.get_or_insert_with(|| format!("{} to {}", quoted(title), quoted(&row.title)));
        }
        self.put_on_sale += u64::from(on_sale == Some(true));
        self.taken_off_sale += u64::from(on_sale == Some(false));
        self.untracked += u64::from(is_untracked);
        self.otherwise_changed +=
            u64::from(!row.keep_topic || row.per_customer.is_some() || patch != Default::default());
    }

    pub fn changed_prices(&self) -> u64 {
        self.rises.count + self.falls.count
    }

    /// One line for each kind of change that there is.
    pub fn sentences(&self, currency: Option<Currency>) -> Vec<String> {
        let line = |count: u64, what: &str| (count > 0).then(|| format!("{what}: {count}"));
        let of_added = [(self.added_off_sale, "not on sale"), (self.added_untracked, "that never run out")];
        let of_added =
            of_added.iter().filter(|(count, _)| *count > 0).map(|(count, what)| format!("; {what}: {count}"));
        let of_added = format!("; their units: {}{}", self.added_units, of_added.collect::<Vec<_>>().concat());
        let units = format!("; their units: {} before, {} after", self.units_before, self.units_after);
        let renaming = self.first_renaming.as_ref().map(|renaming| format!(", such as {renaming}")).unwrap_or_default();
        let lines = [
            line(self.added, "items added").map(|line| line + &of_added),
            line(self.withdrawn, "items withdrawn for good"),
            self.rises.sentence("rise", currency),
            self.falls.sentence("fall", currency),
            line(self.restocked, "items whose stock changes").map(|line| line + &units),
            line(self.renamed, "titles that change").map(|line| line + &renaming),
            line(self.put_on_sale, "items put on sale"),
            line(self.taken_off_sale, "items taken off sale"),
            line(self.untracked, "items that are no longer tracked, so they never run out"),
            line(self.otherwise_changed, "items with other changes, such as of their category or barcode"),
        ];
        lines.into_iter().flatten().collect()
    }
}
