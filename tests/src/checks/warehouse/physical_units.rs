//! Every unit on sale is on a shelf at the location that the store names, or is promised by a supplier, and is sold to
//! nobody. The store owes exactly the sold units that are neither, and grants no order that leaves it owing.
//!
//! Where the units are follows from what the storekeeper or the merchant carried. No figure of the store enters into
//! that.

use std::collections::BTreeMap;

use anyhow::ensure;

use crate::history::warehouse::{Chore, Spot};

pub(super) fn check(chores: &[Chore]) -> anyhow::Result<usize> {
    let mut real = BTreeMap::<Spot, i64>::new();
    for Chore { what, carried, sold, incoming, is_granted, closed, on_sale, shown } in chores {
        for &(from, to, units) in carried {
            *real.entry(to).or_default() += units;
            *real.entry(from).or_default() -= units;
            ensure!(from == Spot::Outside || real[&from] >= 0, "{from:?} gave units that it lacked: {what:#?}");
        }
        let mut sellable = 0;
        for (code, shelf) in shown {
            let there =
                real.iter().find(|(spot, _)| matches!(spot, Spot::Shelf(other) if other == code)).map_or(0, |it| *it.1);
            let [sold, incoming] = [sold, incoming].map(|units| units.get(&**code).copied().unwrap_or(0));
            let unsold = there + incoming - sold;
            ensure!(unsold >= 0 || !is_granted, "{code} has granted units that it lacks: {what:#?}");
            ensure!(
                [shelf.available + shelf.held, shelf.owed, shelf.committed, shelf.promised]
                    == [unsold.max(0), (-unsold).max(0), sold, incoming],
                "{code} has {there} units, expects {incoming} and has sold {sold}, but is {shelf:?}: {what:#?}"
            );
            sellable += if *closed == Some(code) { 0 } else { unsold.max(0) - shelf.held };
        }
        ensure!(*on_sale == sellable, "{on_sale} are on sale, but {sellable} can be had: {what:#?}");
    }
    Ok(chores.len())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::history::warehouse::Shelf;

    #[test]
    fn rejects_units_that_are_elsewhere_sold_or_set_aside() {
        let correct = Chore {
            carried: vec![(Spot::Outside, Spot::Shelf("main"), 3)],
            sold: [("main", 1)].into(),
            on_sale: 2,
            shown: [("main".into(), Shelf { available: 2, committed: 1, ..Shelf::default() })].into(),
            ..Chore::default()
        };
        assert!(check(std::slice::from_ref(&correct)).is_ok());
        let spoilings: [fn(&mut Chore); 6] = [
            |chore| chore.carried[0].1 = Spot::Shelf("north"),
            |chore| chore.carried[0].0 = Spot::Shelf("north"),
            |chore| chore.sold = [("main", 2)].into(),
            |chore| chore.closed = Some("main"),
            |chore| chore.incoming = [("main", 1)].into(),
            |chore| chore.shown.get_mut("main").unwrap().owed = 1,
        ];
        for spoil in spoilings {
            let mut chore = correct.clone();
            spoil(&mut chore);
            assert!(check(&[chore]).is_err());
        }
    }
}
