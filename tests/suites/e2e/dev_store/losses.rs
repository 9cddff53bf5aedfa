//! `/v1/test/lose-response`.

use serde_json::{Value, json};
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::TcpStream,
};

use super::Dev;

/// All bytes of the response to a request without a body.
async fn raw(store: &Dev, line: &str) -> String {
    let address = store.url.trim_start_matches("http://");
    let mut socket = TcpStream::connect(address).await.expect("it listens");
    let request = format!("{line} HTTP/1.1\r\nHost: {address}\r\nConnection: close\r\n\r\n");
    socket.write_all(request.as_bytes()).await.expect("it reads");
    let mut response = String::new();
    socket.read_to_string(&mut response).await.expect("it closes");
    response
}

#[tokio::test]
async fn only_the_next_writes_take_effect_without_a_response() {
    let store = Dev::start(&[]).await;
    store.add(5).await;
    for key in ["bought", "released"] {
        store
            .send_under(key, "POST /v1/holds", json!({"lines": [{"item_number": 1, "quantity": 1}]}))
            .await
            .expect(201);
    }
    store.send("POST /v1/test/lose-response", json!({"count": 3})).await.expect(200);
    store.send("GET /v1/items/1", Value::Null).await.expect(200);
    store.send("POST /v1/test/clock", json!({"advance_seconds": 1})).await.expect(200);
    for write in ["POST /v1/holds/bought/order", "DELETE /v1/holds/released", "GET /buy/1"] {
        assert_eq!(raw(&store, write).await, "", "{write}");
    }
    assert_eq!(store.get("/v1/test/lose-response").await, json!({"left": 0, "lost": 3}));
    let stock = store.get("/v1/items/1/stock").await;
    assert_eq!((&stock["available"], &stock["held"]), (&json!(3), &json!(0)));
    let retry = raw(&store, "POST /v1/holds/bought/order").await;
    assert!(retry.contains("idempotent-replayed: true"), "{retry}");

    assert_eq!(store.send("POST /v1/test/lose-response", Value::Null).await.json()["left"], 1);
    store.send("POST /v1/test/lose-response", json!({"count": -1})).await.expect(422);
    store.send("POST /v1/test/lose-response", json!({"count": 0})).await.expect(200);
    store.add(1).await;
}
