//! A restored store sells and ships nothing until it is reopened, except what is marked as lost.

use catalog_model::{
    CommandId,
    v2::{Action, Cancellation, Closed, Erasure, HoldState::*, Outcome, Return, Shipment, Wait},
};

use super::{
    Level, change,
    shop::{Shop, buy, buy_ahead, buy_place, change_shop, count, hold, join},
    waiting::{schedule, states, wait},
};

fn closed() -> Outcome {
    Outcome::Closed(Closed::new())
}

fn restore(shop: &mut Shop) {
    let replica = &mut shop.replica;
    replica.store.meta = replica.store.meta.restored(Level::NEWEST, 7 << 120);
    replica.catalogue = replica.store.restore_verified(replica.limits).unwrap();
}

fn reopen(shop: &mut Shop) {
    let Outcome::ShopChanged(settings) = shop.act(change_shop(|patch| patch.reopen = true)) else { panic!() };
    assert!(!settings.closed);
}

/// A restored shop with an order and a hold, and one request of each kind that it must refuse.
fn restored_with_requests() -> (Shop, Vec<Action>) {
    let mut shop = Shop::new(&[20, 1]);
    shop.ok(change_shop(|patch| patch.shipments = Some(true)));
    let order = shop.ok(buy(&[(1, 1)]));
    let holds = [shop.ok(hold(&[(1, 1)])), shop.ok(hold(&[(1, 1)]))];
    shop.ok(hold(&[(2, 1)]));
    restore(&mut shop);
    let requests = vec![
        buy(&[(1, 1)]),
        buy_ahead("bo", &[(1, 1)]),
        hold(&[(1, 1)]),
        join("cy", (2, 1), Wait::new(600, None)),
        Action::BuyHold { hold: holds[0] },
        buy_place(holds[1]),
        Action::Ship(Shipment::new(order, Vec::new())),
    ];
    (shop, requests)
}

#[test]
fn a_refused_request_keeps_its_key_for_the_reopened_store() {
    let (mut shop, requests) = restored_with_requests();
    assert!(shop.replica.catalogue.shop_as_answer().closed, "before the first entry");
    let requests = Vec::from_iter((900..).map(CommandId).zip(requests));
    for (id, action) in &requests {
        assert_eq!(shop.send(*id, action.clone()), closed(), "{action:?}");
    }
    assert_eq!(shop.act(Action::BuyHold { hold: CommandId(777) }), closed(), "the restore may have lost that hold");
    assert_eq!(shop.stock(1), (17, 2));
    reopen(&mut shop);
    for (id, action) in requests {
        assert!(shop.send(id, action.clone()).took_effect(), "{action:?}");
    }
}

#[test]
fn a_lost_request_passes_once_and_its_unmarked_retry_is_replayed() {
    let (mut shop, requests) = restored_with_requests();
    for (id, action) in (900..).map(CommandId).zip(requests) {
        assert!(shop.send_with(id, action.clone(), |command| command.lost = true).took_effect(), "{action:?}");
        let stock = shop.stock(1);
        let retry_id = if action.takes_units() || !action.is_order() { id } else { shop.next_id() };
        assert!(shop.send(retry_id, action.clone()).took_effect(), "{action:?}");
        assert_eq!(shop.stock(1), stock);
    }
    assert!(shop.replica.catalogue.shop_as_answer().closed);
}

#[test]
fn repairs_and_retries_of_stored_orders_need_no_mark() {
    let mut shop = Shop::new(&[5]);
    let [returned, cancelled] = [(); 2].map(|()| shop.ok(buy(&[(1, 1)])));
    let held = shop.ok(hold(&[(1, 1)]));
    restore(&mut shop);
    assert!(matches!(shop.send(returned, buy(&[(1, 1)])), Outcome::Placed(_)));
    shop.ok(Action::Return(Return::new(returned, Vec::new(), true)));
    shop.ok(Action::Cancel(Cancellation::new(cancelled)));
    shop.ok(Action::ReleaseHold { hold: held });
    shop.ok(Action::Erase(Erasure::new(vec![returned])));
    shop.ok(count(&[(1, 3)], false));
    let Outcome::ShopChanged(settings) = shop.act(change_shop(|patch| patch.low_stock = Some(Some(1)))) else {
        panic!()
    };
    assert!(settings.closed);
    assert_eq!(shop.stock(1), (3, 0));
}

#[test]
fn waiting_lists_stand_still_and_go_on_by_themselves_after_the_reopening() {
    let mut shop = Shop::new(&[1]);
    shop.ok(hold(&[(1, 1)]));
    let places = [shop.ok(wait("a", 1)), shop.ok(join("b", (1, 1), Wait::new(600, Some(20))))];
    restore(&mut shop);
    shop.ok(change(1, 1));
    shop.pass(60);
    assert_eq!(states(&shop, places), [Waiting, Waiting]);
    assert!(!shop.replica.catalogue.has_backlog(), "the leader would write entries for ever");
    assert!(shop.replica.catalogue.next_grace_end().is_none_or(|ms| ms > 0));
    reopen(&mut shop);
    assert_eq!(states(&shop, places), [Held, TimedOut]);
}

#[test]
fn a_sale_that_is_due_opens_only_after_the_reopening() {
    let mut shop = Shop::new(&[1]);
    shop.ok(schedule(Some(shop.now_ms + 3_000)));
    shop.ok(wait("a", 1));
    restore(&mut shop);
    shop.pass(10);
    assert_eq!(shop.replica.catalogue.due_to_open(shop.now_ms).count(), 0);
    reopen(&mut shop);
    assert_eq!(shop.replica.catalogue.due_to_open(shop.now_ms).count(), 1, "the item has stayed on sale");
}

#[test]
fn a_lost_order_keeps_its_key_until_the_lost_delivery_is_entered() {
    let mut shop = Shop::new(&[10]);
    restore(&mut shop);
    let send = |shop: &mut Shop| shop.send_with(CommandId(900), buy(&[(1, 12)]), |command| command.lost = true);
    assert!(!send(&mut shop).took_effect());
    shop.ok(change(1, 5));
    for _ in 0..2 {
        assert!(send(&mut shop).took_effect());
        assert_eq!(shop.stock(1), (3, 0));
    }
}
