//! What a command may do to the units that lie on the shelves, judged by what it says has arrived or left.

use std::collections::BTreeMap;

use catalog_model::{
    Line,
    v2::{Action, Allocation, OrderDetails, Outcome},
};

/// The change of one tracked item's units on the shelf, at each location that has one.
pub(super) type Changes = BTreeMap<String, i64>;

/// The units of an order that were shipped, are left to ship, and were taken back.
fn figures(order: &OrderDetails, item: u64) -> [i64; 3] {
    let of_lines =
        |lines: &[Line]| lines.iter().filter(|line| line.item_number == item).map(|line| line.quantity).sum();
    let bought = order.order.lines.iter().filter(|line| line.item_number == item).map(|line| line.quantity).sum();
    let to_ship =
        |all: &[Allocation]| all.iter().filter(|units| units.item_number == item).map(|units| units.quantity).sum();
    let (shipped, to_ship) =
        order.shipping.as_ref().map_or((bought, 0), |it| (of_lines(&it.shipped), to_ship(&it.to_ship)));
    [shipped, to_ship, of_lines(&order.returned)].map(u64::cast_signed)
}

/// `earlier` has all orders as they were before the command, and `owed` what the item owed then.
pub(super) fn check(
    action: &Action,
    outcome: &Outcome,
    earlier: &[OrderDetails],
    (item, owed): (u64, i64),
    changes: &Changes,
) {
    let context = || format!("item {item} changed by {changes:?} in {action:?}");
    // `channel_versions` has the model of a channel's units.
    if matches!(outcome, Outcome::Reported(_)) {
        return;
    }
    let (Outcome::Placed(order) | Outcome::Shipped(order) | Outcome::Returned(order)) = outcome else {
        let carries = matches!(action, Action::CountStock(_) | Action::Transfer(_))
            || matches!(action, Action::ChangeItem(patch) if patch.add_quantity.is_some() && !patch.promised);
        return assert!(changes.is_empty() || carries && outcome.took_effect(), "{}", context());
    };
    let before = earlier.iter().find(|other| other.order.id == order.order.id).map_or([0; 3], |it| figures(it, item));
    let [shipped, to_ship, returned] = std::array::from_fn(|at| figures(order, item)[at] - before[at]);
    let (total, from_customer) = (changes.values().sum::<i64>(), returned + to_ship);
    let is_only_at = |code: Option<&str>| code.is_none_or(|code| changes.keys().all(|other| other == code));
    let is_right = match action {
        Action::Ship(shipment) => total == -shipped && is_only_at(shipment.location.as_deref()),
        Action::Reallocate(units) if units.restock => changes.is_empty(),
        Action::Reallocate(units) => changes.iter().all(|(code, change)| *change < 0 && **code != *units.to),
        // Units that were owed never lay there.
        Action::Return(units) if !units.restock => (to_ship..=(to_ship + owed).min(0)).contains(&total),
        Action::ChangeShipment(change) if change.restock == Some(false) && order.reported.is_none() => total == 0,
        // The channel may have reported the same parcel.
        Action::ChangeShipment(_) if order.reported.is_some() => (0..=-shipped).contains(&total),
        // Units that left while the item was untracked bring none back.
        Action::Return(units) => [0, from_customer].contains(&total) && is_only_at(units.location.as_deref()),
        Action::Cancel(how) => changes.is_empty() || total == from_customer && how.restock_shipped != Some(false),
        _ => total == -shipped,
    };
    assert!(is_right && changes.values().all(|change| change.signum() == total.signum()), "{}", context());
}
