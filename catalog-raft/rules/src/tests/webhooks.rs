//! Subscriptions: late reports of a leader, secrets, and restores.

use catalog_model::{
    CommandId,
    v2::{
        Action, ChangeCursor, Cursor, Health, Outcome, PausedBy, Position, SECRET_OVERLAP_MS, Secret, SecretHeaders,
        Webhook, WebhookChange, WebhookFault, WebhookProgress, WebhookRefusal,
    },
};

use super::{Level, shop::Shop};
use crate::rows::StoredWebhook;

fn at(revision: u64) -> Position {
    Position::Journal(format!("{revision}-0-0").parse::<Cursor>().unwrap())
}

fn change(id: Option<CommandId>, adjust: impl FnOnce(&mut WebhookChange)) -> Action {
    let mut change = WebhookChange::new(id);
    adjust(&mut change);
    Action::ChangeWebhook(Box::new(change))
}

fn subscribe(types: &str, position: Position) -> Action {
    change(None, |new| {
        (new.url, new.types) = (Some("https://erp.example/".into()), Some(vec![types.into()]));
        (new.position, new.secret) = (Some(position), Some(Secret([1; 32])));
    })
}

fn stored(shop: &Shop, id: CommandId) -> StoredWebhook {
    shop.replica.catalogue.webhooks().find(|stored| stored.webhook.id == id).unwrap().clone()
}

/// The report of a leader that knows `known`.
fn report(known: &Webhook, position: Position, is_gone: bool) -> Action {
    let mut progress = WebhookProgress::new(known.id, known.epoch, known.version, position, Health::default());
    progress.is_gone = is_gone;
    Action::ReportWebhook(Box::new(progress))
}

#[test]
fn a_late_report_undoes_neither_progress_nor_a_request() {
    let mut shop = Shop::new(&[1]);
    let id = shop.ok(subscribe("*", at(1)));
    let old = stored(&shop, id).webhook;
    for position in [at(9), at(5)] {
        shop.ok(report(&old, position, false));
        assert_eq!(stored(&shop, id).webhook.position, at(9));
    }
    shop.ok(change(Some(id), |seek| seek.position = Some(at(2))));
    shop.ok(report(&old, at(12), true));
    let now = stored(&shop, id).webhook;
    assert_eq!((now.position, now.paused_by), (at(2), None));
    shop.ok(report(&now, at(3), true));
    assert_eq!(stored(&shop, id).webhook.paused_by, Some(PausedBy::Receiver));

    shop.ok(change(Some(id), |change| change.remove = true));
    assert!(matches!(shop.act(report(&now, at(4), false)), Outcome::WebhookRefused(_)));
    assert_eq!(shop.replica.catalogue.webhooks().count(), 0);
}

#[test]
fn headers_reach_another_receiver_only_if_they_are_given_again() {
    let mut shop = Shop::new(&[1]);
    let id = shop.ok(subscribe("*", at(1)));
    let secret = || SecretHeaders(vec![("authorization".into(), "Bearer s".into())]);
    let send_to = |url: &str, headers: Option<SecretHeaders>| {
        change(Some(id), |change| {
            change.url = Some(url.into());
            change.headers = headers;
        })
    };
    let refused = Outcome::WebhookRefused(WebhookRefusal::new(WebhookFault::HeadersNeeded));
    shop.ok(send_to("https://a.example/", Some(secret())));
    shop.ok(send_to("https://A.example/v2?shop=1", None));
    let before = stored(&shop, id);
    assert_eq!(before.headers, secret());
    for url in ["https://b.example/", "http://a.example/", "https://a.example:8443/", "https://a.example.org/"] {
        assert_eq!(shop.act(send_to(url, None)), refused, "{url}");
    }
    assert_eq!(stored(&shop, id), before);

    // A URL parser skips the third slash, so these are two hosts.
    shop.ok(send_to("https:///a.example/", Some(secret())));
    assert_eq!(shop.act(send_to("https:///b.example/", None)), refused);

    shop.ok(send_to("https://b.example/", Some(SecretHeaders::default())));
    shop.ok(send_to("https://c.example/", None));

    shop.set_level(Level::Eleven);
    shop.ok(send_to("https://a.example/", Some(secret())));
    shop.ok(send_to("https://b.example/", None));
}

#[test]
fn a_repeated_rotation_keeps_the_secret_that_the_receiver_still_has() {
    let mut shop = Shop::new(&[1]);
    let id = shop.ok(subscribe("*", at(1)));
    let rotate = |byte| change(Some(id), |change| change.secret = Some(Secret([byte; 32])));
    let (key, until_ms) = (shop.next_id(), shop.now_ms + 1_000 + SECRET_OVERLAP_MS);
    assert_eq!(shop.send(key, rotate(2)), shop.send(key, rotate(3)));
    let now = stored(&shop, id);
    assert_eq!((now.secret, now.previous), (Secret([2; 32]), Some((Secret([1; 32]), until_ms))));
}

#[test]
fn a_restore_pauses_all_and_sends_all_items_again() {
    let mut shop = Shop::new(&[1]);
    let cursor = ChangeCursor { history: 1, revision: 1, item_number: 1 };
    let ids = [subscribe("*", at(1)), subscribe("item.changed", Position::Items(Some(cursor)))].map(|new| shop.ok(new));
    shop.replica.store.meta = shop.replica.store.meta.restored(Level::Seven, 7 << 120);
    shop.replica.catalogue = shop.replica.store.restore(shop.replica.limits).unwrap();
    shop.ok(change(Some(ids[0]), |change| change.batch = Some(2)));
    let states =
        ids.map(|id| stored(&shop, id).webhook).map(|it| (it.paused_by, it.position, it.restored_at_ms.is_some()));
    assert_eq!(states, [at(1), Position::Items(None)].map(|position| (Some(PausedBy::Restore), position, true)));
}
