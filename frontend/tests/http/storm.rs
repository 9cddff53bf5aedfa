//! Many concurrent readers and writers while the stream is cut, resumed and compacted. Stock only grows here, so no
//! reader may ever see it shrink.

use std::{
    sync::{
        Arc,
        atomic::{AtomicBool, AtomicU64, Ordering::SeqCst},
    },
    time::Duration,
};

use catalog_model::Action;
use reqwest::Method;
use tokio::time::{Instant, sleep};

use crate::test_frontend::{TestFrontend, book};

const LASTS: Duration = Duration::from_secs(3);

/// The stock of item 1 in an answer.
fn quantity(body: &str) -> Option<u64> {
    let text = body.split("\"quantity\":").nth(1)?;
    text.trim_start().split(|c: char| !c.is_ascii_digit()).next()?.parse().ok()
}

fn one_more() -> Action {
    let (title, topic, cost, if_match) = (None, None, None, None);
    Action::ChangeItem { item_number: 1, title, topic, cost, add_quantity: Some(1), if_match }
}

/// The highest stock that was seen, and whether to continue.
#[derive(Default)]
struct Seen {
    most: AtomicU64,
    hits: AtomicU64,
    over: AtomicBool,
}

async fn read(frontend: Arc<TestFrontend>, seen: Arc<Seen>, turn: usize) {
    let paths = ["/get_quantity/1", "/lookup/1", "/v1/items/1", "/list", "/v1/items?limit=1", "/get_quantity/1"];
    for path in paths.iter().cycle().skip(turn) {
        if seen.over.load(SeqCst) {
            return;
        }
        let before = seen.most.load(SeqCst);
        let reply = frontend.get(path).await;
        let Some(now) = quantity(&reply.body) else { panic!("{path}: {reply:?}") };
        assert!(now >= before, "{path} went back from {before} to {now}: {reply:?}");
        seen.most.fetch_max(now, SeqCst);
        seen.hits.fetch_add(u64::from(reply.is_hit()), SeqCst);
    }
}

async fn write(frontend: Arc<TestFrontend>, seen: Arc<Seen>) {
    while !seen.over.load(SeqCst) {
        let reply = frontend.json(Method::PATCH, "/v1/items/1", r#"{"add_quantity": 1}"#).await;
        assert_eq!(reply.status, 200, "{reply:?}");
        seen.most.fetch_max(quantity(&reply.body).unwrap(), SeqCst);
        sleep(Duration::from_millis(7)).await;
    }
}

#[tokio::test(flavor = "multi_thread", worker_threads = 2)]
async fn no_reader_sees_stock_shrink() {
    let frontend = Arc::new(TestFrontend::open_with("freshness_ms = 60000", vec![book(1, "x", 1)]).await);
    let seen = Arc::new(Seen::default());
    let mut tasks: Vec<_> = (0..6).map(|turn| tokio::spawn(read(frontend.clone(), seen.clone(), turn))).collect();
    tasks.extend((0..2).map(|_| tokio::spawn(write(frontend.clone(), seen.clone()))));
    let ends = Instant::now() + LASTS;
    let mut round = 0;
    while Instant::now() < ends {
        round += 1;
        frontend.catalog.write(one_more());
        frontend.catalog.with(|state| {
            state.hold_reads = round % 5 == 0;
            state.stream = round % 11 < 8;
            if round % 37 == 0 {
                state.oldest = state.revision;
            }
        });
        sleep(Duration::from_millis(3)).await;
    }
    frontend.catalog.with(|state| (state.hold_reads, state.stream) = (false, true));
    seen.over.store(true, SeqCst);
    for task in tasks {
        task.await.unwrap();
    }
    assert!(seen.hits.load(SeqCst) > 0, "without hits this shows nothing");
    frontend.caught_up().await;
    let stock = frontend.catalog.with(|state| state.store.catalogue().stock(1).unwrap().available);
    assert_eq!(quantity(&frontend.get("/get_quantity/1").await.body), Some(stock));
}
