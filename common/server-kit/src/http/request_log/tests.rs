//! Which requests get a line, and what it says. The clock is paused.

use std::{iter, sync::Arc};

use http_api::routes::Target;
use tokio::time::advance;

use super::{
    super::{
        tests::{capture_log, take_log},
        trace,
    },
    rate::{BURST, INTERVAL},
    *,
};

const GUIDE: &str = include_str!("../../../../../docs/operator/runbooks.md");
const KEY: &str = "0198c5e0-1111-7222-8333-44445eb1f00d";

/// One connection of a server.
#[derive(Default)]
struct Connection {
    log: RequestLog,
    trace: Arc<Trace>,
}

/// A request, and what its handler does. A POST writes under [`KEY`].
#[derive(Clone)]
struct Case<'a> {
    request: &'a str,
    headers: &'a [(&'a str, &'a str)],
    took: Duration,
    stage: Stage,
    failure: Option<NotPlaced>,
    /// `None` if the client hangs up.
    status: Option<u16>,
}

fn fast(request: &str, status: u16) -> Case<'_> {
    Case { request, headers: &[], took: Duration::ZERO, stage: Stage::Sync, failure: None, status: Some(status) }
}

fn slow(request: &str) -> Case<'_> {
    Case { took: SLOW, ..fast(request, 200) }
}

impl Connection {
    async fn response(&self, case: Case<'_>) -> Response<()> {
        capture_log();
        advance(Duration::from_micros(1)).await;
        let (method, target) = case.request.split_once(' ').unwrap();
        let request = case.headers.iter().fold(Request::builder(), |all, (name, value)| all.header(*name, *value));
        let request = request.method(method).uri(target).body(()).unwrap();
        let mut open = self.log.open(&self.trace, Target::of(request.uri().path()).label, &request);
        let mut response = Response::new(());
        let handling = async {
            if method == "POST" {
                trace::begin_write(iter::once(CommandId::from_key(KEY).unwrap()));
            }
            advance(case.took).await;
            let Some(status) = case.status else { return };
            if method == "POST" {
                let mut timing = Timing::default();
                timing.add(case.stage, case.took);
                trace::end_write(&timing, case.failure.map(Err).as_slice());
            }
            *response.status_mut() = status.try_into().unwrap();
            open.close(&mut response);
        };
        trace::scope(self.trace.clone(), handling).await;
        response
    }

    async fn line(&self, case: Case<'_>) -> String {
        self.response(case).await;
        take_log()
    }
}

#[tokio::test(start_paused = true)]
async fn only_slow_and_failed_requests_and_refused_orders_get_a_line() {
    let connection = Connection::default();
    let failure = Some(NotPlaced::Unavailable("the disk is full".to_owned()));
    for (case, words) in [
        (slow("POST /v1/orders"), ["WARN", "slow request", "ms=250 cause=\"disk\" sync_ms=250 order=\"5eb1f00d\""]),
        (slow("GET /v1/orders"), ["WARN", "slow request", "status=200 ms=250\n"]),
        (fast("GET /v1/items", 503), ["WARN", "failed request", "status=503"]),
        (fast("POST /v1/orders", 409), ["INFO", "refused request", "ms=0 order=\"5eb1f00d\""]),
        (Case { status: None, ..slow("POST /v1/orders") }, ["WARN", "abandoned request", "no_response_ms=250"]),
        (Case { failure, ..fast("POST /v1/orders:batch", 200) }, ["failed", "\"unavailable\"", "the disk is full"]),
    ] {
        let line = connection.line(case).await;
        assert!(line.lines().count() == 1 && words.iter().all(|word| line.contains(word)), "{words:?}: {line}");
    }
    for case in [
        Case { took: SLOW - Duration::from_millis(1), ..slow("POST /v1/orders") },
        Case { status: None, ..fast("GET /v1/watch", 200) },
        fast("POST /v1/orders:batch", 200),
        fast("GET /v1/orders/none", 404),
        fast("GET /readyz", 503),
        slow("POST /v1/items:preview"),
    ] {
        assert_eq!(connection.line(case).await, "");
    }
}

#[tokio::test(start_paused = true)]
async fn a_line_has_no_customer_and_nothing_that_reads_an_order() {
    let connection = Connection::default();
    let read = format!("GET /v1/orders/{KEY}");
    let quoted = format!("\"{KEY}\"");
    let longer = format!("shop-{KEY}");
    let same = [("x-request-id", KEY), ("idempotency-key", &quoted)];
    let within = [("idempotency-key", KEY), ("x-request-id", &longer)];
    for (case, shown) in [
        (slow("GET /v1/orders?customer=lovelace"), "route=\"/v1/orders\""),
        (slow("GET /v1/channels/web/orders/lovelace"), "{number}"),
        (slow("POST /v1/holds/lovelace/order"), "order="),
        (slow(&read), "order=\"5eb1f00d\""),
        (Case { headers: &same[..1], ..slow(&read) }, "request=\"*5eb1f00d\""),
        (Case { headers: &same, ..slow("POST /v1/orders") }, "request=\"*5eb1f00d\""),
        (Case { headers: &within, ..slow("POST /v1/orders") }, "request=\"*5eb1f00d\""),
    ] {
        let line = connection.line(case).await;
        assert!(line.contains(shown) && !line.contains("lovelace") && !line.contains(&KEY[..13]), "{line}");
    }
}

#[tokio::test(start_paused = true)]
async fn a_flood_of_one_kind_is_limited_and_counted_and_hides_no_other() {
    let connection = Connection::default();
    let kinds = [fast("GET /v1/watch", 503), fast("POST /v1/orders", 409), fast("POST /v1/orders", 503)];
    for case in &kinds {
        for _ in 0..BURST + 7 {
            connection.response(case.clone()).await;
        }
        assert_eq!(take_log().lines().count(), BURST as usize);
    }
    assert!(connection.line(slow("POST /v1/orders")).await.contains("slow request"));
    advance(INTERVAL).await;
    for case in kinds {
        assert!(connection.line(case.clone()).await.contains("suppressed=7"));
        assert_eq!(connection.line(case).await, "");
    }
}

#[tokio::test(start_paused = true)]
async fn each_stage_has_one_name_in_the_line_the_header_and_the_manual() {
    let connection = Connection::default();
    for stage in Stage::ALL {
        let case = Case { stage, headers: &[("x-server-timing", "true")], ..slow("POST /v1/orders") };
        let response = connection.response(case).await;
        let name = stages::name(stage);
        let cause = stages::cause_of(stage);
        assert_eq!(response.headers()[SERVER_TIMING], format!("{name};dur=250.000, total;dur=250.000"));
        let line = take_log();
        assert!(line.contains(&format!("cause=\"{cause}\" {name}_ms=250 ")), "{line}");
        assert!(line.contains(&format!("request={:?}", response.headers()["x-request-id"])), "{line}");
        assert!(GUIDE.contains(&format!("\n| `{name}` | `{cause}` |")), "{name}");
    }
    assert!(!connection.response(slow("POST /v1/orders")).await.headers().contains_key(SERVER_TIMING));
}
