//! Every unit on sale is on a shelf at the location that the store names, and is promised to nobody.
//!
//! Where the units are follows from what the storekeeper carried. No figure of the store enters into that.

use std::collections::BTreeMap;

use anyhow::ensure;

use crate::history::warehouse::{Chore, Spot};

pub(super) fn check(chores: &[Chore]) -> anyhow::Result<usize> {
    let mut real = BTreeMap::<Spot, i64>::new();
    for Chore { what, carried, promised, closed, on_sale, shown } in chores {
        for &(from, to, units) in carried {
            *real.entry(to).or_default() += units;
            *real.entry(from).or_default() -= units;
            ensure!(from == Spot::Outside || real[&from] >= 0, "{from:?} gave units that it lacked: {what:#?}");
        }
        let mut sellable = 0;
        for (code, shelf) in shown {
            let there =
                real.iter().find(|(spot, _)| matches!(spot, Spot::Shelf(other) if other == code)).map_or(0, |it| *it.1);
            let promised = promised.get(&**code).copied().unwrap_or(0);
            ensure!(
                (shelf.available + shelf.held, shelf.committed) == (there - promised, promised),
                "{code} has {there} units, of which {promised} are promised, but is {shelf:?}: {what:#?}"
            );
            sellable += if *closed == Some(code) { 0 } else { there - promised - shelf.held };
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
    fn rejects_units_that_are_elsewhere_promised_or_set_aside() {
        let correct = Chore {
            carried: vec![(Spot::Outside, Spot::Shelf("main"), 3)],
            promised: [("main", 1)].into(),
            on_sale: 2,
            shown: [("main".into(), Shelf { available: 2, held: 0, committed: 1 })].into(),
            ..Chore::default()
        };
        assert!(check(std::slice::from_ref(&correct)).is_ok());
        let spoilings: [fn(&mut Chore); 4] = [
            |chore| chore.carried[0].1 = Spot::Shelf("north"),
            |chore| chore.carried[0].0 = Spot::Shelf("north"),
            |chore| chore.promised = [("main", 2)].into(),
            |chore| chore.closed = Some("main"),
        ];
        for spoil in spoilings {
            let mut chore = correct.clone();
            spoil(&mut chore);
            assert!(check(&[chore]).is_err());
        }
    }
}
