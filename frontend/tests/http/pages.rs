//! Pages of items in the cache, and the bounds on expensive reads.

use catalog_model::Action;
use futures::FutureExt;
use serde_json::Value;
use tokio::time::{Duration, Instant};

use crate::test_frontend::{TestFrontend, book};

const TOPIC: &str = "/v1/items?topic=Graduate_School";
const SEARCH: &str = "/v1/items?q=paxos";

#[tokio::test]
async fn pages_are_cached_until_a_change_can_affect_them_and_name_the_current_revision() {
    let frontend = TestFrontend::open().await;
    for path in [TOPIC, SEARCH] {
        let (first, second) = (frontend.get(path).await, frontend.get(path).await);
        assert!(first.is_miss() && second.is_hit() && first.body == second.body, "{first:?} {second:?}");
    }
    // So often that the revision gains a digit.
    for cost in 1..10 {
        let (title, cost) = (Some("Paxos".into()), Some(cost));
        frontend.catalog.write(Action::ChangeItem {
            item_number: 1,
            title,
            topic: None,
            cost,
            add_quantity: None,
            if_match: None,
        });
    }
    frontend.caught_up().await;
    assert!(frontend.get(SEARCH).await.body.contains("Paxos"));
    let (cached, uncached) = (frontend.get(TOPIC).await, frontend.get(&format!("{TOPIC}&limit=101")).await);
    assert_eq!((cached.is_hit(), uncached.source.as_str()), (true, "frontend-1; fwd=bypass"));
    assert_eq!((cached.revision, cached.body), (uncached.revision, uncached.body));

    for more in ["topic=Graduate_School", "colour=red"] {
        assert_eq!(frontend.get(&format!("{TOPIC}&{more}")).await.status, 400, "{more}");
    }
    assert!(!frontend.get(&format!("{TOPIC}&stock=true")).await.is_hit());
    frontend.get("/buy/3").await;
    let page: Value = serde_json::from_str(&frontend.get(TOPIC).await.body).unwrap();
    assert_eq!(page["items"][0]["quantity"], 4);
}

#[tokio::test]
async fn expensive_reads_beyond_their_share_get_429_while_buys_and_lookups_go_on() {
    let frontend = TestFrontend::open_with("", (1..=200).map(|n| book(n, "x", 5)).collect()).await;
    let (pool, later) = (&frontend.front.upstream.bulk, Instant::now() + Duration::from_secs(600));
    let (mut releases, mut queued) = (Vec::new(), Vec::new());
    loop {
        let (release, blocked) = std::sync::mpsc::channel::<()>();
        let mut read = Box::pin(pool.run(later, move || blocked.recv()));
        if read.as_mut().now_or_never().is_some() {
            break;
        }
        releases.push(release);
        queued.push(read);
    }
    for path in ["/list", "/v1/items?limit=1000"] {
        let refused = frontend.get(path).await;
        assert_eq!((refused.status, refused.header("retry-after")), (429, "1"), "{path}");
    }
    for path in ["/buy/1", "/v1/items/1", "/v1/items?topic=x"] {
        assert_eq!(frontend.get(path).await.status, 200, "{path}");
    }
    drop(releases);
    futures::future::join_all(queued).await;
    assert_eq!(frontend.get("/list").await.status, 200);
}
