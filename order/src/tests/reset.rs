//! The catalog is replaced by another store.

use catalog_model::protocol::ReadAt;

use super::{Mode, Running, header, problem};

const ORDER: &str = r#"{"lines": [{"item_number": 2, "quantity": 1}]}"#;

#[tokio::test]
async fn a_read_includes_the_order_that_found_the_new_store() {
    let running = Running::start(5_000, 100).await;
    running.catalog.set(Mode::ResetAtSubmit(&Mode::Answer));
    let placed = running.post("/v1/orders", ORDER).await;
    assert_eq!(placed.status(), 201);
    assert_eq!(running.get(header(&placed, "location")).await.status(), 200);
    assert_eq!(running.catalog.last_read(), Some(ReadAt::AtLeast(header(&placed, "x-revision").parse().unwrap())));
}

#[tokio::test]
async fn an_order_is_not_confirmed_while_reads_could_miss_it() {
    let running = Running::start(2_000, 100).await;
    running.catalog.set(Mode::ResetAtSubmit(&Mode::SilentReadIndex));
    assert_eq!(problem(running.post("/v1/orders", ORDER).await).await, (503, "outcome-unknown".to_owned()));
}
