//! A token without `read` reaches only its own orders and holds, and no token gets the replay of another's.

use catalog_model::{
    Buyer, CommandId,
    v2::{Action, Cancellation, HoldPurchase, Outcome, Refund, Return, Shipment, Wait},
};

use super::{
    Level,
    shop::{Shop, buy, buy_ahead, buy_place, change_shop, hold, hold_with, join},
};

/// The name of a token or certificate, and whether it lacks `read`.
type Sender = (Option<&'static str>, bool);

const TILL: Sender = (Some("till1"), true);
const OTHER_TILL: Sender = (Some("till2"), true);
const ANONYMOUS: Sender = (None, true);
const STAFF: Sender = (Some("staff"), false);
const OPERATOR: Sender = (Some("operator"), false);
const ORDER: CommandId = CommandId(901);
const HOLD: CommandId = CommandId(902);
const PLACE: CommandId = CommandId(903);

fn send(shop: &mut Shop, (by, lacks_read): Sender, id: CommandId, action: Action) -> Outcome {
    shop.send_with(id, action, |command| {
        command.by = by.map(Into::into);
        command.lacks_read = lacks_read;
    })
}

fn purchases() -> [(CommandId, Action); 3] {
    [(ORDER, buy(&[(1, 1)])), (HOLD, hold(&[(2, 1)])), (PLACE, join("bo", (2, 1), Wait::new(600, None)))]
}

fn shop_of(sender: Sender) -> Shop {
    let mut shop = Shop::new(&[9, 1]);
    for (id, action) in purchases() {
        assert!(send(&mut shop, sender, id, action).took_effect());
    }
    shop
}

fn follow_ups() -> Vec<Action> {
    vec![
        Action::Cancel(Cancellation::new(ORDER)),
        Action::Cancel(Cancellation::new(HOLD)),
        Action::Cancel(Cancellation::new(PLACE)),
        Action::Return(Return::new(ORDER, Vec::new(), true)),
        Action::Refund(Refund::new(ORDER, 1)),
        Action::BuyHold { hold: HOLD },
        Action::BuyHoldWith(HoldPurchase::new(HOLD)),
        buy_place(HOLD),
        Action::ExtendHold { hold: HOLD, seconds: 60 },
        Action::ReleaseHold { hold: HOLD },
        Action::ReleaseHold { hold: PLACE },
        hold_with(&[(1, 1)], |hold| hold.replaces = Some(HOLD)),
    ]
}

#[test]
fn another_token_needs_read_and_keeps_its_key_meanwhile() {
    for action in follow_ups() {
        for permitted in [TILL, (Some("till1.old"), true), STAFF, OPERATOR] {
            let mut shop = shop_of(TILL);
            for stranger in [OTHER_TILL, ANONYMOUS] {
                let outcome = send(&mut shop, stranger, CommandId(950), action.clone());
                assert!(matches!(outcome, Outcome::NotOwner(_)), "{stranger:?}: {action:?}: {outcome:?}");
            }
            assert!(send(&mut shop, permitted, CommandId(950), action.clone()).took_effect(), "{action:?}");
        }
    }
}

#[test]
fn what_a_certificate_or_nobody_has_made_has_no_owner() {
    for maker in [OPERATOR, ANONYMOUS] {
        for action in follow_ups() {
            assert!(send(&mut shop_of(maker), TILL, CommandId(950), action.clone()).took_effect(), "{action:?}");
        }
    }
}

#[test]
fn the_key_of_another_token_is_neither_replayed_nor_called_reused() {
    let mut shop = shop_of((Some("till1.old"), true));
    for (id, action) in purchases() {
        for (stranger, body) in [OTHER_TILL, ANONYMOUS, STAFF].into_iter().zip([&action, &buy(&[(1, 3)]), &action]) {
            let outcome = send(&mut shop, stranger, id, body.clone());
            assert!(matches!(&outcome, Outcome::NotOwner(refusal) if refusal.has_key), "{stranger:?}: {outcome:?}");
        }
        for permitted in [TILL, OPERATOR] {
            assert!(send(&mut shop, permitted, id, action.clone()).took_effect());
        }
    }
    assert_eq!(shop.stock(1), (8, 0));
}

#[test]
fn level_eleven_replays_the_key_of_another_token() {
    let mut shop = Shop::new(&[9]);
    shop.set_level(Level::Eleven);
    for name in ["till1", "till2"] {
        assert!(send(&mut shop, (Some(name), false), ORDER, buy(&[(1, 1)])).took_effect());
    }
    shop.set_level(Level::Twelve);
    assert!(matches!(send(&mut shop, OTHER_TILL, ORDER, buy(&[(1, 1)])), Outcome::NotOwner(_)));
}

#[test]
fn a_checkout_finds_what_staff_have_entered_ahead_or_cancelled_for_it() {
    let mut shop = shop_of(TILL);
    let ahead = CommandId(960);
    assert!(send(&mut shop, STAFF, ahead, buy_ahead("ada", &[(1, 1)])).took_effect());
    assert!(send(&mut shop, STAFF, CommandId(961), buy_place(HOLD)).took_effect());
    for (key, order) in [(962, ahead), (963, HOLD)] {
        assert!(send(&mut shop, TILL, CommandId(key), Action::Cancel(Cancellation::new(order))).took_effect());
    }
    let voided = CommandId(964);
    assert_eq!(send(&mut shop, STAFF, CommandId(965), Action::Cancel(Cancellation::new(voided))), Outcome::Voided);
    assert_eq!(send(&mut shop, TILL, voided, buy(&[(1, 1)])), Outcome::Cancelled);
}

#[test]
fn a_packer_ships_the_order_of_another_token_without_seeing_its_customer() {
    for (packer, sees_customer) in [(OTHER_TILL, false), (TILL, true), (STAFF, true)] {
        let mut shop = Shop::new(&[9]);
        shop.ok(change_shop(|patch| patch.shipments = Some(true)));
        send(&mut shop, TILL, ORDER, buy(&[(1, 1)]));
        for _attempt in 0..2 {
            let outcome = send(&mut shop, packer, CommandId(950), Action::Ship(Shipment::new(ORDER, Vec::new())));
            let Outcome::Shipped(order) = outcome else { panic!("{outcome:?}") };
            assert_eq!(order.buyer != Buyer::default(), sees_customer, "{packer:?}");
        }
    }
}
