//! All types that are sent in bincode: handshakes, requests, answers, batches of orders, changes.

use catalog_model::{
    protocol::{Envelope, Request, Response, WatchFrame, WatchFrom},
    v2,
};
use catalog_net::frame::{Hello, Welcome};
use fuzzing::fuzz_encoded;
use order_link::{NotPlaced, PlaceBatch};

#[test]
fn hellos() {
    fuzz_encoded::<Hello>("hellos");
}

#[test]
fn welcomes() {
    fuzz_encoded::<Welcome>("welcomes");
}

#[test]
fn requests() {
    fuzz_encoded::<Envelope<Request>>("requests");
}

#[test]
fn responses() {
    fuzz_encoded::<Envelope<Response>>("responses");
}

#[test]
fn positions_of_watchers() {
    fuzz_encoded::<WatchFrom>("positions of watchers");
}

#[test]
fn watch_events() {
    fuzz_encoded::<WatchFrame>("watch events");
}

#[test]
fn batches_of_orders() {
    fuzz_encoded::<PlaceBatch<v2::Command>>("batches of orders");
}

#[test]
fn answers_to_batches() {
    fuzz_encoded::<Vec<Result<(u64, v2::Answer), NotPlaced>>>("answers to batches");
}

#[test]
fn v2_requests() {
    fuzz_encoded::<Envelope<v2::Request>>("v2 requests");
}

#[test]
fn v2_responses() {
    fuzz_encoded::<Envelope<v2::Response>>("v2 responses");
}
