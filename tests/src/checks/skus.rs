//! SKUs stay unique, an order by SKU counts once and for the item that had the SKU, and untracked stock stays as it is.
//! An item that has lost units unrecorded is tracked again only with a count.
//!
//! The writes are replayed on a model by revision, and every outcome and read must fit it. Clients do not learn the
//! order within a revision, so all orders are tried: each of the few clients has one write there at most.

use std::collections::{BTreeMap, BTreeSet};

use super::{CheckResult, Violation, broken};
use crate::{
    history::{
        History, Item, Revision,
        selling::Sale,
        skus::{SkuCommand, SkuOutcome, SkuRead, SkuWrite, VARIANTS, Variant},
    },
    release::Mix,
};

/// The name of this property.
pub const NAME: &str = "skus";
const COUNT_NEEDED: &str = "count-needed";

#[derive(Debug, Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    items: BTreeMap<Item, Variant>,
    /// What was committed while its item was not tracked. It leaves the quantity when tracking starts, and what the
    /// quantity does not cover stays owed.
    owed: BTreeMap<Item, u64>,
    /// The untracked items of which units were sold without a record.
    unfollowed: BTreeSet<Item>,
}

/// Checks this property, given the ledger's orders of these items. Returns the number of writes and reads checked.
pub fn check(history: &History, ledger: &[Sale]) -> Result<u64, Violation> {
    let mut writes = BTreeMap::new();
    let mut revisions: BTreeMap<Revision, (Vec<_>, Vec<_>)> = BTreeMap::new();
    for write in &history.sku_writes {
        // Nothing can be replayed then, and `liveness` reports it.
        let Some((revision, outcome)) = &write.decision else { return Ok(0) };
        match writes.insert(write.key, write) {
            None => revisions.entry(*revision).or_default().0.push((write.command, outcome)),
            Some(first) if first == write => {}
            Some(first) => return broken(NAME, format_args!("a retry of {first:?} got {:?}", write.decision)),
        }
    }
    check_ledger(writes.into_values(), ledger)?;
    history.sku_reads.iter().for_each(|read| revisions.entry(read.revision).or_default().1.push(read));
    let mut possible = BTreeSet::from([State::default()]);
    for (revision, (writes, reads)) in revisions {
        let after = possible.iter().flat_map(|state| successors(state, &writes, history.mix));
        let after: BTreeSet<_> = after.filter(|state| reads.iter().all(|read| shows(read, state))).collect();
        if after.is_empty() {
            return broken(NAME, format_args!("at {revision}, {writes:?} and {reads:?} cannot follow {possible:?}"));
        }
        possible = after;
    }
    Ok((history.sku_writes.len() + history.sku_reads.len()) as u64)
}

fn check_ledger<'a>(writes: impl Iterator<Item = &'a SkuWrite>, ledger: &[Sale]) -> CheckResult {
    let sold = writes.filter_map(|write| match (write.command, &write.decision) {
        (SkuCommand::Order(_, units), Some((at, SkuOutcome::Sold(item, _) | SkuOutcome::Committed(item, _)))) => {
            Some((write.key, *at, *item, units))
        }
        _ => None,
    });
    let mut sold: BTreeSet<_> = sold.collect();
    for sale in ledger {
        if !sale.lines.iter().all(|line| sold.remove(&(sale.id, sale.revision, line.item, line.units))) {
            return broken(NAME, format_args!("{sale:?} is in the ledger twice, or no client was told of it"));
        }
    }
    sold.first().map_or(Ok(()), |lost| broken(NAME, format_args!("the order {lost:?} is not in the ledger")))
}

fn shows(read: &SkuRead, state: &State) -> bool {
    state.items.values().filter(|item| read.sku.is_none() || item.sku == read.sku).eq(&read.items)
}

/// The states after `writes`, in each order that explains their outcomes.
fn successors(state: &State, writes: &[(SkuCommand, &SkuOutcome)], mix: Mix) -> Vec<State> {
    if writes.is_empty() {
        return vec![state.clone()];
    }
    let starting_with = |first| {
        let (mut state, mut rest) = (state.clone(), writes.to_vec());
        let (command, outcome) = rest.remove(first);
        let expected = apply(&mut state, command, outcome, mix);
        let expected = expected.unwrap_or_else(|code| SkuOutcome::Refused(code.to_owned()));
        if expected == *outcome { successors(&state, &rest, mix) } else { Vec::new() }
    };
    (0..writes.len()).flat_map(starting_with).collect()
}

/// The model does not know when shipments were turned on or the level rose, so what follows from that is read from the
/// `seen` outcome.
fn apply(
    State { items: state, owed, unfollowed }: &mut State,
    command: SkuCommand,
    seen: &SkuOutcome,
    mix: Mix,
) -> Result<SkuOutcome, &'static str> {
    const UNKNOWN: &str = "no-such-item";
    match command {
        SkuCommand::Create => {
            for (item_number, quantity) in VARIANTS {
                state.entry(item_number).or_insert(Variant { item_number, sku: None, quantity, tracked: None });
            }
        }
        SkuCommand::Assign(item, sku) => {
            if sku.is_some() && state.values().any(|other| other.sku == sku && other.item_number != item) {
                return Err("sku-taken");
            }
            state.get_mut(&item).ok_or(UNKNOWN)?.sku = sku;
        }
        SkuCommand::AssignAll(skus) => state.values_mut().zip(skus).for_each(|(item, sku)| item.sku = Some(sku)),
        SkuCommand::Track(item, false) => state.get_mut(&item).ok_or(UNKNOWN)?.tracked = Some(false),
        SkuCommand::Track(item, true) => {
            let variant = state.get_mut(&item).ok_or(UNKNOWN)?;
            let may_ask =
                variant.tracked.is_some() && matches!(seen, SkuOutcome::Refused(code) if code == COUNT_NEEDED);
            let must_ask = unfollowed.contains(&item) && mix == Mix::Unmixed;
            if may_ask || must_ask {
                return Err(COUNT_NEEDED);
            }
            variant.tracked = None;
            pay(variant, owed);
            unfollowed.remove(&item);
        }
        SkuCommand::CountAndTrack(item, units) => {
            let variant = state.get_mut(&item).ok_or(UNKNOWN)?;
            // The count of an untracked item replaces all that was recorded since its last one.
            if variant.tracked.take().is_some() {
                owed.remove(&item);
            }
            variant.quantity = units;
            pay(variant, owed);
            unfollowed.remove(&item);
        }
        SkuCommand::Order(sku, units) => {
            let commits = matches!(seen, SkuOutcome::Committed(..));
            let item = state.values_mut().find(|item| item.sku == Some(sku)).ok_or(UNKNOWN)?;
            if item.tracked.is_none() {
                item.quantity = item.quantity.checked_sub(units).ok_or("out-of-stock")?;
            } else if commits {
                *owed.entry(item.item_number).or_default() += units;
            } else {
                unfollowed.insert(item.item_number);
            }
            let sold = if commits { SkuOutcome::Committed } else { SkuOutcome::Sold };
            return Ok(sold(item.item_number, sku));
        }
    }
    Ok(SkuOutcome::Changed)
}

fn pay(variant: &mut Variant, owed: &mut BTreeMap<Item, u64>) {
    let Some(debt) = owed.remove(&variant.item_number) else { return };
    if debt > variant.quantity {
        owed.insert(variant.item_number, debt - variant.quantity);
    }
    variant.quantity = variant.quantity.saturating_sub(debt);
}

#[cfg(test)]
mod tests {
    use uuid::Uuid;

    use super::{SkuCommand::*, SkuOutcome::*, *};
    use crate::history::selling::Priced;

    fn correct() -> (History, Vec<Sale>) {
        let writes = [
            (0, Create, 1, Changed),
            (1, Assign(203, Some('A')), 2, Changed),
            // The order came first in its revision.
            (2, AssignAll(['A', 'B', 'C']), 3, Changed),
            (3, Order('A', 2), 3, Sold(203, 'A')),
            (4, Assign(202, Some('A')), 4, Refused("sku-taken".to_owned())),
            (5, Track(203, false), 5, Changed),
            (6, Order('C', 9), 6, Sold(203, 'C')),
            (3, Order('A', 2), 3, Sold(203, 'A')),
        ];
        let write = |(key, command, at, outcome)| SkuWrite {
            key: Uuid::from_u128(key),
            command,
            decision: Some((at, outcome)),
        };
        let items = vec![Variant { item_number: 203, sku: Some('C'), quantity: 3, tracked: Some(false) }];
        let sku_reads = vec![SkuRead { sku: Some('C'), revision: 7, items }];
        let sale = |revision: u64, units| Sale {
            id: Uuid::from_u128(revision.into()),
            revision,
            customer: None,
            lines: vec![Priced { item: 203, units, cost: 1 }],
            returned: Default::default(),
        };
        (
            History { sku_writes: writes.map(write).into(), sku_reads, ..History::default() },
            vec![sale(3, 2), sale(6, 9)],
        )
    }

    fn rejects(spoil: impl FnOnce(&mut History, &mut Vec<Sale>)) {
        let (mut history, mut ledger) = correct();
        assert_eq!(check(&history, &ledger), Ok(9));
        spoil(&mut history, &mut ledger);
        assert!(check(&history, &ledger).is_err());
    }

    #[test]
    fn rejects_a_sku_on_two_items_and_a_lookup_that_misses_its_item() {
        rejects(|history, _| history.sku_writes[4].decision = Some((4, Changed)));
        rejects(|history, _| history.sku_reads[0].items.clear());
    }

    #[test]
    fn rejects_an_order_that_counts_twice_never_or_for_a_former_owner() {
        rejects(|history, _| history.sku_writes[7].decision = Some((8, Sold(201, 'A'))));
        rejects(|history, _| history.sku_writes[7].decision = Some((8, Refused("key-reused".to_owned()))));
        rejects(|_, ledger| ledger.push(ledger[0].clone()));
        rejects(|_, ledger| drop(ledger.pop()));
        rejects(|history, _| history.sku_writes[2].decision = Some((2, Changed)));
    }

    #[test]
    fn rejects_committed_units_that_are_on_sale_once_tracking_starts() {
        let (mut history, ledger) = correct();
        history.sku_writes[6].decision = Some((6, Committed(203, 'C')));
        history.sku_writes.push(SkuWrite { key: Uuid::max(), command: Track(203, true), decision: Some((7, Changed)) });
        history.sku_reads[0].items[0].tracked = None;
        assert!(check(&history, &ledger).is_err());
        history.sku_reads[0].items[0].quantity = 0;
        assert_eq!(check(&history, &ledger), Ok(10));

        // 6 of the 9 units are owed, and a count pays them first.
        history.sku_writes.push(SkuWrite {
            key: Uuid::from_u128(9),
            command: CountAndTrack(203, 8),
            decision: Some((8, Changed)),
        });
        history.sku_reads[0].revision = 8;
        history.sku_reads[0].items[0].quantity = 2;
        assert_eq!(check(&history, &ledger), Ok(11));
    }

    #[test]
    fn rejects_tracking_that_starts_without_a_count_after_unrecorded_sales() {
        let verdict = |mix, command, outcome, quantity, tracked| {
            let (mut history, ledger) = correct();
            history.mix = mix;
            history.sku_writes.push(SkuWrite { key: Uuid::max(), command, decision: Some((7, outcome)) });
            history.sku_reads[0].items[0].quantity = quantity;
            history.sku_reads[0].items[0].tracked = tracked;
            check(&history, &ledger).is_ok()
        };
        let refusal = || Refused(COUNT_NEEDED.to_owned());
        assert!(!verdict(Mix::Unmixed, Track(203, true), Changed, 3, None));
        assert!(verdict(Mix::EarlierLevel, Track(203, true), Changed, 3, None));
        assert!(verdict(Mix::Unmixed, Track(203, true), refusal(), 3, Some(false)));
        assert!(!verdict(Mix::Unmixed, Track(203, true), refusal(), 3, None), "a refusal changes nothing");
        assert!(!verdict(Mix::Unmixed, Track(202, true), refusal(), 3, Some(false)), "that item is tracked");
        assert!(verdict(Mix::Unmixed, CountAndTrack(203, 8), Changed, 8, None));
        assert!(!verdict(Mix::Unmixed, CountAndTrack(203, 8), Changed, 3, None));
    }

    #[test]
    fn rejects_untracked_stock_that_moves_or_runs_out() {
        rejects(|history, _| history.sku_reads[0].items[0].quantity = 0);
        rejects(|history, _| history.sku_reads[0].items[0].tracked = None);
        rejects(|history, ledger| {
            history.sku_writes[6].decision = Some((6, Refused("out-of-stock".to_owned())));
            ledger.pop();
        });
    }
}
