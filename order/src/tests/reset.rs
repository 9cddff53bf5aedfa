//! The catalog is replaced by another store.

use catalog_model::protocol::ReadAt;

use super::{Mode, Running, header};

#[tokio::test]
async fn a_read_includes_the_order_that_found_the_new_store() {
    let running = Running::start(5_000, 100).await;
    running.catalog.set(Mode::ResetAtSubmit);
    let placed = running.post("/v1/orders", r#"{"lines": [{"item_number": 2, "quantity": 1}]}"#).await;
    assert_eq!(placed.status(), 201);
    assert_eq!(running.get(header(&placed, "location")).await.status(), 200);
    assert_eq!(running.catalog.last_read(), Some(ReadAt::AtLeast(header(&placed, "x-revision").parse().unwrap())));
}
