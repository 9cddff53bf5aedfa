//! The refusal of a closed store, which the store does not remember.

use super::*;

#[tokio::test]
async fn a_closed_store_is_reported_if_no_other_attempt_can_pass() {
    let (_fake, server) = Fake::start("order-1", Mode::Closed).await;
    let placed = client(&[&server]).place_v2(order(1), within(10_000)).await.unwrap();
    assert_eq!(placed.answer.outcome, Outcome::Closed(Closed::new()));
}

#[tokio::test]
async fn an_attempt_without_an_answer_keeps_the_order_open_until_the_store_decides_it() {
    let (fake, server) = Fake::start("order-1", Mode::Unknown).await;
    let orders = client(&[&server]);
    let reopening = async {
        // The second attempt begins only after the first has had its answer.
        until("an attempt has no outcome", || fake.batches().len() > 1).await;
        fake.set(Mode::Closed);
        let before = fake.batches().len();
        until("the order is retried after a refusal", || fake.batches().len() > before + 1).await;
        fake.set(Mode::Answer);
    };
    let (placed, ()) = tokio::join!(orders.place_v2(order(1), within(60_000)), reopening);
    assert_eq!(placed.unwrap().answer.outcome, Outcome::NoSuchItem { item_number: 1 });
}
