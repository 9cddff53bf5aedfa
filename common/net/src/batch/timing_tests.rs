//! How a batcher divides a wait between its queue and its call.

use std::time::Duration;

use futures::future::join_all;
use tokio::time::sleep;

use super::*;

const SECOND: Duration = Duration::from_secs(1);

#[tokio::test(start_paused = true)]
async fn the_time_in_the_queue_is_known_after_a_result_a_timeout_and_a_refusal() {
    let limits = Limits { queued: 4, batch: 1, in_flight: 1, gather: false };
    let batcher = Batcher::new(limits, |_: Vec<()>, _| async {
        let mut timing = Timing::default();
        timing.add(Stage::Sync, SECOND * 2);
        sleep(SECOND * 2).await;
        Ok::<_, ()>(vec![((), timing)])
    });
    let run = async |_| {
        let mut timing = Timing::default();
        let result = batcher.run_timed(1, (), Instant::now() + SECOND * 5, Stage::Queue, &mut timing).await;
        let seconds = [Stage::Queue, Stage::Sync, Stage::NoResponse].map(|stage| timing.get(stage).as_secs());
        (result, seconds, timing.full_queue)
    };
    let expected = [
        (Ok(()), [0, 2, 0], None),
        (Ok(()), [2, 2, 0], None),
        (Err(NoResult::InFlight), [4, 0, 1], None),
        (Err(NoResult::NotSent), [5, 0, 0], None),
        (Err(NoResult::Full), [0, 0, 0], Some(Stage::Queue)),
    ];
    assert_eq!(join_all((0..5).map(run)).await, expected);
}
