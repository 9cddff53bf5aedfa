//! The page of webhooks.

use std::sync::{
    Arc,
    atomic::{AtomicU16, Ordering::SeqCst},
};

use serde_json::json;
use tests::{
    Options,
    receiver::{Reaction, Receiver},
};

use super::{Admin, DIALOG, VIEW};

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn a_webhook_is_added_noticed_when_it_stops_and_removed() {
    let status = Arc::new(AtomicU16::new(410));
    let answer = status.clone();
    let receiver = Receiver::start(move |_| Reaction::Status(answer.load(SeqCst))).await;
    let Some(admin) = Admin::start("admin-webhooks", Options::single().webhooks_to(&receiver.address)).await else {
        return;
    };
    admin.visit("webhooks", "No webhooks yet").await;
    admin.choose("Add webhook").await;
    admin.fill("url", "http://127.0.0.1:1/").await;
    admin.is_refused("does not let webhooks call").await;
    admin.fill("url", &receiver.url("/hook")).await;
    admin.submit().await;
    admin.sees(DIALOG, "whsec_").await;
    admin.choose("Done").await;
    admin.sees(VIEW, "Active").await;

    admin.create("/v1/orders", json!({"lines": [{"item_number": 1, "quantity": 1}], "reference": "<b>SO-1</b>"})).await;
    admin.sees(VIEW, "Its receiver answered 410").await;
    admin.visit("", "1 webhook failing").await;
    admin.click(".to-do a").await;
    admin.sees(VIEW, "status 410").await;
    status.store(204, SeqCst);
    admin.choose("Resume").await;
    admin.sees(VIEW, "Active").await;
    admin.choose("Send test").await;
    admin.sees("body", "The receiver answered 204").await;
    admin.choose("Remove").await;
    admin.save().await;
    admin.sees(VIEW, "No webhooks yet").await;
}
