//! Names for the stages of a request and the causes of its delay. docs/operator/runbooks.md explains them.

use std::time::Duration;

use catalog_net::timing::{Stage, Timing};
use hyper::header::HeaderValue;

pub(super) fn name(stage: Stage) -> &'static str {
    match stage {
        Stage::Receive => "receive",
        Stage::Queue => "queue",
        Stage::OrderRetry => "order_retry",
        Stage::OrderServer => "order_server",
        Stage::OrderQueue => "order_queue",
        Stage::Election => "election",
        Stage::LeaderRetry => "leader_retry",
        Stage::LeaderNetwork => "leader_network",
        Stage::LeaderQueue => "leader_queue",
        Stage::Append => "append",
        Stage::Sync => "sync",
        Stage::FollowerSync => "follower_sync",
        Stage::Replication => "replication",
        Stage::Quorum => "quorum",
        Stage::Apply => "apply",
        Stage::NoResponse => "no_response",
        Stage::Unreported => "unreported",
        Stage::Local => "local",
    }
}

pub(super) fn cause_of(stage: Stage) -> &'static str {
    match stage {
        Stage::Receive => "receive",
        Stage::Queue | Stage::OrderQueue | Stage::LeaderQueue => "queue",
        Stage::OrderRetry | Stage::OrderServer => "order-server",
        Stage::Election => "election",
        Stage::LeaderRetry => "leader-unavailable",
        Stage::LeaderNetwork | Stage::Replication => "network",
        Stage::Append | Stage::Apply => "leader-busy",
        Stage::Sync | Stage::FollowerSync => "disk",
        Stage::Quorum => "no-quorum",
        Stage::NoResponse => "no-response",
        Stage::Unreported => "unreported",
        Stage::Local => "this-server",
    }
}

/// The main cause of a request's delay: a full queue, or else the cause whose stages took longest. Returns `None` for a
/// fast request that met no full queue.
pub(super) fn cause(timing: &Timing, is_slow: bool) -> Option<&'static str> {
    if timing.full_queue.is_some() {
        return Some("queue-full");
    }
    let time = |cause: &&str| -> Duration {
        Stage::ALL.into_iter().filter(|stage| cause_of(*stage) == *cause).map(|stage| timing.get(stage)).sum()
    };
    Stage::ALL.into_iter().map(cause_of).max_by_key(time).filter(|cause| is_slow && !time(cause).is_zero())
}

/// Formats the stages' durations as the value of a W3C `Server-Timing` header.
pub(super) fn server_timing(timing: &Timing, total: Duration) -> HeaderValue {
    let stages = Stage::ALL.into_iter().map(|stage| (name(stage), timing.get(stage)));
    let times = stages.filter(|(_, time)| !time.is_zero()).chain([("total", total)]);
    let metrics: Vec<_> = times.map(|(name, time)| format!("{name};dur={:.3}", time.as_secs_f64() * 1e3)).collect();
    HeaderValue::try_from(metrics.join(", ")).expect("names and numbers are allowed in headers")
}
