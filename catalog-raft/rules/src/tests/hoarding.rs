//! Holds and places by token: who has made them, their release, and the share of the stock that is held.

use std::collections::BTreeMap;

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command, Data, HoldDetails, HoldFilter, HoldQuery, HoldRelease, Holder, Outcome, Wait},
};

use super::{
    Level,
    draws::Draws,
    shop::{Shop, edit_profile, hold, hold_with},
};
use crate::HeldShare;

const TOKENS: [Option<&str>; 3] = [None, Some("bot"), Some("web")];

fn send_as(shop: &mut Shop, by: Option<&str>, id: CommandId, action: Action) -> Outcome {
    let mut command = Command::new(id, KeyOrigin::Client, shop.replica.catalogue.applied(), action);
    command.by = by.map(Into::into);
    shop.replica.apply(shop.now_ms, &[command]).answers.remove(0).outcome
}

/// The live holds and the waiting places.
fn listed(shop: &Shop, by: Option<&str>) -> Vec<HoldDetails> {
    let page = |state| {
        let mut query = HoldQuery::new(None, 999);
        query.state = state;
        query.by = by.map(Into::into);
        let Data::Holds { holds, more: false, .. } = shop.replica.catalogue.hold_page(&query) else { panic!() };
        holds
    };
    [HoldFilter::Held, HoldFilter::Waiting].map(page).concat()
}

fn check_holders(shop: &Shop) {
    let mut expected = BTreeMap::new();
    for hold in listed(shop, None) {
        let holder = expected.entry(hold.by.clone()).or_insert(Holder::new(hold.by.clone(), 0, 0, 0));
        if hold.place.is_some() {
            holder.places += 1;
        } else {
            holder.holds += 1;
            holder.units += hold.lines[0].quantity;
        }
    }
    let mut holders = shop.replica.catalogue.holders();
    assert!(holders.is_sorted_by(|a, b| a.units >= b.units));
    holders.sort_by_key(|holder| holder.by.clone());
    assert_eq!(holders, Vec::from_iter(expected.into_values()));
}

#[test]
fn one_pass_releases_all_of_a_token_and_nothing_else() {
    for seed in 0..20 {
        let mut draws = Draws(seed);
        let mut shop = Shop::new(&[15, 15]);
        shop.replica.limits.steps = 1 + draws.below(2) as usize;
        let mut made = BTreeMap::new();
        for customer in 0..50 {
            let id = CommandId(draws.below(u64::MAX).into());
            let by = if seed % 2 == 0 && !draws.one_in(4) { Some("web") } else { draws.pick(&TOKENS) };
            let action = hold_with(&[(1 + draws.below(2), 1 + draws.below(2))], |hold| {
                hold.purchase.buyer.customer = Some(customer.to_string().into());
                hold.seconds = 3_600;
                hold.wait = Some(Wait::new(3_600, None));
            });
            assert!(send_as(&mut shop, by, id, action).took_effect());
            made.insert(id, by);
        }
        check_holders(&shop);
        // The restart after this entry applies the lower limit.
        shop.ok(Action::ReleaseHolds(HoldRelease::new("nobody".into())));
        made.retain(|_, by| *by != Some("bot"));
        let mut left = listed(&shop, Some("bot")).len() as u64;
        assert_eq!(left, 50 - made.len() as u64, "seed {seed}");

        let mut release = HoldRelease::new("bot".into());
        loop {
            let Outcome::HoldsReleased(step) = shop.act(Action::ReleaseHolds(release.clone())) else { panic!() };
            assert!(step.holds + step.places <= shop.replica.limits.steps as u64, "seed {seed}");
            left -= step.holds + step.places;
            release.after = step.next;
            if step.next.is_none() {
                break;
            }
        }
        assert_eq!(left, 0, "seed {seed}");
        let kept = listed(&shop, None);
        assert_eq!(BTreeMap::from_iter(kept.iter().map(|hold| (hold.id, hold.by.as_deref()))), made, "seed {seed}");
        assert_eq!([1, 2].map(|item| shop.stock(item)).map(|(available, held)| available + held), [15, 15]);
        for (n, hold) in (1_000..).zip(kept.iter().step_by(3)) {
            let actions = [Action::BuyHold { hold: hold.id }, Action::ReleaseHold { hold: hold.id }];
            send_as(&mut shop, Some("staff"), CommandId(n), actions[draws.below(2) as usize].clone());
            check_holders(&shop);
        }
    }
}

#[test]
fn a_hold_keeps_its_token_only_from_level_10_on() {
    for (level, by) in [(Level::Nine, None), (Level::Ten, Some("web"))] {
        let mut shop = Shop::new(&[9]);
        shop.set_level(level);
        let id = CommandId(70);
        send_as(&mut shop, Some("web"), id, hold(&[(1, 1)]));
        send_as(&mut shop, Some("staff"), CommandId(71), Action::ExtendHold { hold: id, seconds: 9 });
        assert_eq!(shop.hold(id).unwrap().by.as_deref(), by);
        shop.pass(20);
        assert_eq!(shop.replica.catalogue.holders(), []);
    }
}

#[test]
fn the_held_share_ignores_sold_out_and_untracked_items_and_the_size_of_a_stock() {
    let mut shop = Shop::new(&[4, 4, 4, 1_000_000, 0, 1]);
    shop.ok(edit_profile(6, |profile| profile.tracked = Some(false)));
    assert!(shop.replica.catalogue.held_stock().is_none());
    shop.ok(hold(&[(1, 4), (2, 3), (3, 2), (6, 50)]));
    assert_eq!(shop.replica.catalogue.held_stock().unwrap().measure(), HeldShare { units: 9, items: 2, ratio: 0.5 });
}
