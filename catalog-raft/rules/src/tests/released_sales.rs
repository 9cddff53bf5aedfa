//! Sales of released levels keep their hashes. Many requests here have several faults, since which one is named is
//! stored.

use catalog_model::{
    Buyer, CommandId, GuardedLine, KeyOrigin, Line, MAX_NUMBER,
    v2::{
        Action, Cancellation, ChannelLine, ChannelReport, Command, Erasure, HoldPurchase, NewHold, Purchase, Return,
        Sells, SkuLine, Sourcing, Wait,
    },
};

use super::{
    draws::Draws,
    shop::{edit, edit_profile, open},
    warehouse::{location, ship, shipments},
};
use crate::{Level, MemoryStore};

fn purchase(draws: &mut Draws) -> Purchase {
    let customer = draws.pick(&[Some("ada"), Some("bob"), Some("eve"), None]);
    let buyer = Buyer { customer: customer.map(Into::into), note: draws.one_in(40).then(|| "".into()) };
    let mut purchase = Purchase::new(Vec::new(), buyer);
    let has_prices = draws.one_in(4);
    for _ in 0..draws.pick(&[1, 1, 1, 2, 3]) {
        let item_number = if draws.one_in(30) { draws.pick(&[0, 4]) } else { 1 + draws.below(3) };
        let quantity = if draws.one_in(30) { draws.pick(&[0, MAX_NUMBER, u64::MAX]) } else { 1 + draws.below(3) };
        let max_unit_cost = draws.one_in(10).then(|| draws.below(20));
        if draws.one_in(3) {
            purchase.sku_lines.push(SkuLine::new(item_number.to_string().into(), quantity, max_unit_cost));
        } else {
            purchase.lines.push(GuardedLine { item_number, quantity, max_unit_cost });
        }
        if has_prices && !draws.one_in(10) {
            purchase.unit_costs.push(draws.pick(&[None, Some(0), Some(7), Some(7), Some(MAX_NUMBER)]));
        }
    }
    purchase.reference = draws.one_in(8).then(|| draws.pick(&["", "r", "s"]).into());
    purchase.channel = draws.one_in(12).then(|| draws.pick(&["web", "?"]).into());
    if draws.one_in(6) {
        let mut sourcing = Sourcing::default();
        sourcing.no_split = draws.one_in(2);
        sourcing.locations.extend(draws.pick(&[None, Some("north"), Some("west")]).map(Into::into));
        purchase.sourcing = Some(Box::new(sourcing));
    }
    purchase
}

fn report(draws: &mut Draws, version: u64) -> Action {
    let mut report = ChannelReport::new("etsy".into(), draws.pick(&["1", "2"]).into(), version, Vec::new());
    for _ in 0..draws.below(4) {
        let mut line = ChannelLine::new(draws.below(3));
        line.item_number = Some(1 + draws.below(4));
        line.unit_cost = draws.pick(&[None, Some(3), Some(4)]);
        line.shipped = draws.below(3);
        line.returned = draws.below(line.shipped + 1);
        report.lines.push(line);
    }
    report.cancelled = draws.one_in(5);
    report.customer = draws.pick(&[None, Some("ada"), Some("bob")]).map(Into::into);
    Action::ReportOrder(Box::new(report))
}

fn action(draws: &mut Draws, at: u64, earlier: CommandId) -> Action {
    let item = 1 + draws.below(3);
    match draws.below(32) {
        0..5 => {
            let mut purchase = purchase(draws);
            purchase.ahead = draws.one_in(4);
            purchase.shipped = draws.one_in(4);
            Action::Buy(purchase)
        }
        5..12 => {
            let mut hold = NewHold::new(purchase(draws), draws.pick(&[1, 10]));
            hold.wait = draws.one_in(2).then(|| Wait::new(2, None));
            hold.replaces = draws.one_in(5).then_some(earlier);
            Action::Hold(hold)
        }
        12..16 => {
            let mut purchase = HoldPurchase::new(earlier);
            purchase.shipped = draws.one_in(2);
            draws.pick(&[Action::BuyHoldWith, Action::BuyHoldAhead])(purchase)
        }
        16..20 => {
            let line_count = draws.below(3);
            let lines = (0..line_count).map(|_| Line { item_number: 1 + draws.below(3), quantity: draws.below(3) });
            let mut units = Return::new(earlier, lines.collect(), !draws.one_in(3));
            units.unshipped = draws.one_in(3);
            units.location = draws.pick(&[None, None, Some("north"), Some("west")]).map(Into::into);
            Action::Return(units)
        }
        20 => Action::Cancel(Cancellation::new(earlier)),
        21 => ship(earlier, &[(item, 1)], None),
        22 => Action::Erase(Erasure::new(vec![earlier])),
        23 => edit(item, |patch| patch.per_customer = Some(draws.pick(&[None, Some(1), Some(4)]))),
        24 => edit(item, |patch| patch.cost = Some(draws.pick(&[0, 5, 15, MAX_NUMBER]))),
        25 => edit_profile(item, |profile| {
            profile.on_sale = Some(!draws.one_in(4));
            profile.tracked = Some(!draws.one_in(4));
            profile.opens_at_ms = draws.one_in(3).then_some(Some(1 << 40));
        }),
        26 => open(item, at),
        27 => report(draws, at),
        _ => edit(item, |patch| {
            patch.add_quantity = Some(3);
            patch.location = draws.one_in(2).then(|| "north".into());
            patch.promised = draws.one_in(3);
        }),
    }
}

/// A digest of all states that fixed histories go through.
fn digest(level: Level) -> String {
    let mut draws = Draws(level as u64);
    let mut digest = 0_u128;
    for _ in 0..300 {
        let mut store = MemoryStore::at_level(level);
        let mut first = vec![shipments(!draws.one_in(3)), location("north", Some(Sells::Always), 2)];
        for item in 1..=3 {
            first.push(super::add(None, "t").into());
            first.push(edit_profile(item, |profile| profile.sku = Some(Some(item.to_string().into()))));
        }
        let mut sales = vec![CommandId(0)];
        for at in 0..150 {
            let earlier = sales[sales.len().saturating_sub(1 + draws.below(4) as usize)];
            let action = first.get(at as usize).cloned().unwrap_or_else(|| action(&mut draws, at, earlier));
            let takes_units = action.takes_units();
            let id = CommandId(at.into());
            let applied = store.apply(1 + 500 * at, vec![Command::new(id, KeyOrigin::Client, at, action)]);
            sales.extend((takes_units && applied.answers[0].outcome.took_effect()).then_some(id));
            digest = digest.rotate_left(1) ^ store.catalogue().hash();
        }
    }
    format!("{digest:032x}")
}

/// The digests are those that the rules of release 1.3.0 give.
#[test]
fn sales_of_released_levels_keep_their_hashes() {
    assert_eq!(
        [Level::Five, Level::Seven, Level::Nine].map(digest),
        ["8d6c83e7a99883161e154bb640b8d3c1", "694a8bdb58cf33e22f155b60057cfd04", "e158bcda8e05e44a927f0e7b60a062d2"]
    );
}
