//! No item is lost or sent twice, and none is reported as unsent after it was sent.

use std::{
    sync::atomic::{AtomicUsize, Ordering},
    time::Duration,
};

use proptest::prelude::*;
use tokio::{
    sync::{Semaphore, mpsc, oneshot},
    task::JoinSet,
    time::sleep,
};

use super::*;

const LIMITS: Limits = Limits { queued: 100, batch: 64, in_flight: 1, gather: false };

/// A call that the test answers: its items, their deadline, and where to send the result.
type Call = (Vec<u32>, Instant, oneshot::Sender<Result<Vec<u32>, String>>);

fn controlled(limits: Limits) -> (Batcher<u32, u32, String>, mpsc::UnboundedReceiver<Call>) {
    let (calls, seen) = mpsc::unbounded_channel();
    let batcher = Batcher::new(limits, move |items, deadline| {
        let (reply, result) = oneshot::channel();
        calls.send((items, deadline, reply)).unwrap();
        async move { result.await.unwrap() }
    });
    (batcher, seen)
}

fn soon() -> Instant {
    Instant::now() + Duration::from_secs(20)
}

async fn queued(batcher: &Batcher<u32, u32, String>, items: usize) {
    while batcher.queued() != items {
        tokio::task::yield_now().await;
    }
}

fn spawn_run(batcher: &Batcher<u32, u32, String>, item: u32) -> tokio::task::JoinHandle<Result<u32, NoResult<String>>> {
    let batcher = batcher.clone();
    tokio::spawn(async move { batcher.run(item, soon()).await })
}

#[tokio::test]
async fn items_that_arrive_during_a_batch_form_the_next_one() {
    let (batcher, mut calls) = controlled(LIMITS);
    let first = spawn_run(&batcher, 1000);
    let (items, _, reply) = calls.recv().await.unwrap();
    assert_eq!(items, [1000]);
    let mut others = Vec::new();
    for item in 0..50 {
        others.push(spawn_run(&batcher, item));
    }
    queued(&batcher, 50).await;
    reply.send(Ok(vec![1])).unwrap();
    assert_eq!(first.await.unwrap(), Ok(1));
    let (items, _, reply) = calls.recv().await.unwrap();
    assert_eq!(items, (0..50).collect::<Vec<_>>());
    reply.send(Ok(items)).unwrap();
    for (item, other) in others.into_iter().enumerate() {
        assert_eq!(other.await.unwrap(), Ok(item as u32));
    }
}

#[tokio::test]
async fn a_full_queue_refuses_items_and_a_dropped_caller_frees_its_place() {
    let (batcher, mut calls) = controlled(Limits { queued: 2, ..LIMITS });
    let first = spawn_run(&batcher, 0);
    let (_, _, reply) = calls.recv().await.unwrap();
    let second = spawn_run(&batcher, 1);
    let third = spawn_run(&batcher, 2);
    queued(&batcher, 2).await;
    assert_eq!(batcher.run(3, soon()).await, Err(NoResult::Full));
    second.abort();
    queued(&batcher, 1).await;
    let fourth = spawn_run(&batcher, 4);
    queued(&batcher, 2).await;
    reply.send(Ok(vec![0])).unwrap();
    let (items, _, reply) = calls.recv().await.unwrap();
    assert_eq!(items, [2, 4]);
    reply.send(Err("lost".into())).unwrap();
    assert_eq!(first.await.unwrap(), Ok(0));
    assert_eq!(third.await.unwrap(), Err(NoResult::Failed("lost".into())));
    assert_eq!(fourth.await.unwrap(), Err(NoResult::Failed("lost".into())));
}

#[tokio::test]
async fn a_missed_deadline_says_whether_the_item_was_sent() {
    let (batcher, mut calls) = controlled(LIMITS);
    let near = Instant::now() + Duration::from_millis(300);
    let sent = tokio::spawn({
        let batcher = batcher.clone();
        async move { batcher.run(1, near).await }
    });
    let (_, deadline, reply) = calls.recv().await.unwrap();
    assert_eq!(deadline, near);
    assert_eq!(batcher.run(2, near).await, Err(NoResult::NotSent));
    assert_eq!(sent.await.unwrap(), Err(NoResult::InFlight));
    assert_eq!(batcher.queued(), 0);

    let later = [spawn_run(&batcher, 3), spawn_run(&batcher, 4)];
    queued(&batcher, 2).await;
    reply.send(Ok(vec![1])).unwrap();
    let (items, deadline, reply) = calls.recv().await.unwrap();
    assert_eq!(items, [3, 4]);
    assert!(deadline > near, "the latest of the deadlines counts");
    reply.send(Ok(items)).unwrap();
    for (later, item) in later.into_iter().zip([3, 4]) {
        assert_eq!(later.await.unwrap(), Ok(item));
    }
}

#[tokio::test]
async fn close_waits_for_all_accepted_items() {
    let (batcher, mut calls) = controlled(LIMITS);
    let first = spawn_run(&batcher, 1);
    let (items, _, reply) = calls.recv().await.unwrap();
    let second = spawn_run(&batcher, 2);
    queued(&batcher, 1).await;
    let closing = tokio::spawn({
        let batcher = batcher.clone();
        async move { batcher.close().await }
    });
    while batcher.run(3, Instant::now()).await != Err(NoResult::Closed) {
        tokio::task::yield_now().await;
    }
    reply.send(Ok(items)).unwrap();
    assert_eq!(first.await.unwrap(), Ok(1));
    assert!(!closing.is_finished());
    let (items, _, reply) = calls.recv().await.unwrap();
    reply.send(Ok(items)).unwrap();
    assert_eq!(second.await.unwrap(), Ok(2));
    closing.await.unwrap();
    assert!(calls.recv().await.is_none(), "the task has gone");
}

#[tokio::test]
async fn a_call_that_panics_leaves_its_items_unknown_and_the_batcher_alive() {
    let (batcher, mut calls) = controlled(LIMITS);
    let first = spawn_run(&batcher, 1);
    drop(calls.recv().await.unwrap());
    assert_eq!(first.await.unwrap(), Err(NoResult::InFlight));
    let second = spawn_run(&batcher, 2);
    let (items, _, reply) = calls.recv().await.unwrap();
    reply.send(Ok(items)).unwrap();
    assert_eq!(second.await.unwrap(), Ok(2));
    batcher.close().await;
}

proptest! {
    #![proptest_config(ProptestConfig { cases: 32, ..ProptestConfig::default() })]

    #[test]
    fn no_item_is_lost_or_sent_twice(
        queued in 1usize..60, batch in 1usize..20, in_flight in 1usize..4, is_pipelined: bool,
        // 0: waits for its result; 1: has a short deadline; 2: is dropped at once.
        waiters in prop::collection::vec(0u8..3, 1..120),
    ) {
        let runtime = tokio::runtime::Builder::new_multi_thread().worker_threads(2).enable_all().build().unwrap();
        runtime.block_on(async move {
            let times_sent: Arc<Vec<AtomicUsize>> = Arc::new(waiters.iter().map(|_| AtomicUsize::new(0)).collect());
            let sent = times_sent.clone();
            let start = if is_pipelined { Batcher::pipelined } else { Batcher::new };
            let batcher = start(Limits { queued, batch, in_flight, gather: is_pipelined }, move |items: Vec<usize>, _| {
                assert!((1..=batch).contains(&items.len()));
                for item in &items {
                    sent[*item].fetch_add(1, Ordering::SeqCst);
                }
                async move {
                    tokio::time::sleep(Duration::from_micros(300)).await;
                    Ok::<_, ()>(items)
                }
            });
            let mut running = JoinSet::new();
            for (item, kind) in waiters.iter().copied().enumerate() {
                let batcher = batcher.clone();
                let timeout = Duration::from_micros(if kind == 1 { 500 } else { 20_000_000 });
                let handle = running.spawn(async move { (item, batcher.run(item, Instant::now() + timeout).await) });
                if kind == 2 {
                    handle.abort();
                }
            }
            let mut taken = Vec::new();
            while let Some(ended) = running.join_next().await {
                let Ok((item, result)) = ended else { continue };
                let times = times_sent[item].load(Ordering::SeqCst);
                match result {
                    Ok(answered) => assert_eq!((answered, times), (item, 1)),
                    // The batch is taken, but its call may not have started.
                    Err(NoResult::InFlight) => taken.push(item),
                    Err(NoResult::Full | NoResult::NotSent) => assert_eq!(times, 0),
                    Err(other) => panic!("{other:?}"),
                }
            }
            batcher.close().await;
            assert_eq!(batcher.queued(), 0);
            assert!(taken.iter().all(|item| times_sent[*item].load(Ordering::SeqCst) == 1));
            assert!(times_sent.iter().all(|times| times.load(Ordering::SeqCst) <= 1));
        });
    }
}

#[tokio::test]
async fn a_batch_is_limited_by_weight_and_a_heavier_item_is_sent_alone() {
    let (batcher, mut calls) = controlled(Limits { queued: 10, batch: 4, in_flight: 1, gather: false });
    let weigh = |weight, item| {
        let batcher = batcher.clone();
        tokio::spawn(async move { batcher.run_weighing(weight, item, soon()).await })
    };
    let first = weigh(1, 0);
    let (_, _, busy) = calls.recv().await.unwrap();
    let mut waiting = 0;
    let mut others = Vec::new();
    for (item, weight) in [(1, 3), (2, 1), (3, 1), (4, 6)] {
        others.push(weigh(weight, item));
        waiting += weight;
        queued(&batcher, waiting).await;
    }
    assert_eq!(batcher.run(5, soon()).await, Err(NoResult::Full), "{waiting} wait, where 10 may");
    busy.send(Ok(vec![0])).unwrap();
    assert_eq!(first.await.unwrap(), Ok(0));
    for expected in [vec![1, 2], vec![3], vec![4]] {
        let (items, _, reply) = calls.recv().await.unwrap();
        assert_eq!(items, expected);
        reply.send(Ok(items)).unwrap();
    }
    for (other, item) in others.into_iter().zip(1..) {
        assert_eq!(other.await.unwrap(), Ok(item));
    }
    assert_eq!(batcher.queued(), 0);
}

/// How long a batch of [`timed`] takes.
const CALL: Duration = Duration::from_millis(4);

/// A batcher that tells each item the size of its batch.
fn timed(gather: bool) -> Batcher<(), usize, ()> {
    Batcher::new(Limits { gather, ..LIMITS }, |items: Vec<()>, _| async move {
        tokio::time::sleep(CALL).await;
        Ok(vec![items.len(); items.len()])
    })
}

/// Two groups of clients that take turns merge into one.
#[tokio::test(start_paused = true)]
async fn a_batch_waits_for_clients_that_return_at_once() {
    for (gather, expected) in [(false, 4), (true, 8)] {
        let batcher = timed(gather);
        let client = async |number: u32| {
            tokio::time::sleep(CALL / 2 * (number % 2)).await;
            let mut sizes = Vec::new();
            for _ in 0..40 {
                sizes.push(batcher.run((), soon()).await.unwrap());
                tokio::time::sleep(CALL / 4).await;
            }
            assert_eq!(sizes[10..30], [expected; 20]);
        };
        futures::future::join_all((0..8).map(client)).await;
    }
}

async fn p99_of_random_arrivals(batcher: &Batcher<(), usize, ()>, per_second: f64) -> Duration {
    use rand::{RngExt, SeedableRng};
    let (mut rng, mut due, mut running) = (rand::rngs::StdRng::seed_from_u64(1), Instant::now(), JoinSet::new());
    for _ in 0..per_second as u32 * 20 {
        due += Duration::from_secs_f64(-rng.random_range(1e-9..1.0_f64).ln() / per_second);
        tokio::time::sleep_until(due).await;
        let (batcher, arrived) = (batcher.clone(), Instant::now());
        running.spawn(async move { batcher.run((), soon()).await.map(|_| arrived.elapsed()).unwrap() });
    }
    let mut times = running.join_all().await;
    times.sort();
    times[times.len() * 99 / 100]
}

#[tokio::test(start_paused = true)]
async fn gathering_does_not_lengthen_the_tail_of_random_arrivals() {
    for per_second in [100.0, 1_000.0, 3_000.0] {
        let p99 = async |gather| p99_of_random_arrivals(&timed(gather), per_second).await;
        let (with, without) = (p99(true).await, p99(false).await);
        assert!(with <= without, "{with:?} instead of {without:?} at {per_second} a second");
    }
}

/// A client that does not return delays others only for a bounded time.
#[tokio::test]
async fn clients_that_do_not_return_delay_a_batch_only_briefly() {
    let (batcher, mut calls) = controlled(Limits { gather: true, ..LIMITS });
    let mut running = vec![spawn_run(&batcher, 0)];
    for item in 1..30 {
        let (items, _, reply) = calls.recv().await.unwrap();
        running.extend((0..8).map(|_| spawn_run(&batcher, item)));
        queued(&batcher, 8).await;
        reply.send(Ok(items)).unwrap();
    }
    let (items, _, reply) = calls.recv().await.unwrap();
    assert_eq!(items, [29; 8]);
    reply.send(Ok(items)).unwrap();
    for client in running {
        client.await.unwrap().unwrap();
    }
}

const PIPELINED: Limits = Limits { queued: 100, batch: 64, in_flight: 2, gather: true };

/// A batcher whose server is `distance` away, and then busy with each batch for `cost`. Each item learns the size of
/// its batch.
fn served(distance: Duration, cost: Duration) -> Batcher<(), usize, ()> {
    let processor = Arc::new(Semaphore::new(1));
    Batcher::pipelined(Limits { queued: 8_192, batch: 1_024, ..PIPELINED }, move |items: Vec<()>, _| {
        let processor = processor.clone();
        async move {
            sleep(distance).await;
            let _busy = processor.acquire().await;
            sleep(cost).await;
            Ok(vec![items.len(); items.len()])
        }
    })
}

#[tokio::test(start_paused = true)]
async fn no_batch_waits_for_distance() {
    for (distance, per_second) in [(20, 15.0), (20, 3_000.0), (80, 150.0), (300, 3_000.0)] {
        let distance = Duration::from_millis(distance);
        let batcher = served(distance, Duration::ZERO);
        batcher.run((), soon()).await.unwrap();
        let p99 = p99_of_random_arrivals(&batcher, per_second).await;
        assert!(p99 <= distance * 11 / 10, "{p99:?} at {distance:?} and {per_second} a second");
    }
}

/// The mean size of an item's batch, if `clients` send 100 items each to a server whose processor is the limit.
async fn mean_batch(clients: u32) -> usize {
    let batcher = served(Duration::ZERO, CALL);
    let client = async |number: u32| {
        let mut sizes = 0;
        for _ in 0..100 {
            sleep(CALL / 4 * (number % 3)).await;
            sizes += batcher.run((), soon()).await.unwrap();
        }
        sizes
    };
    futures::future::join_all((0..clients).map(client)).await.into_iter().sum::<usize>() / (100 * clients as usize)
}

#[tokio::test(start_paused = true)]
async fn batches_grow_where_the_processor_is_the_limit_but_a_crowd_gets_several() {
    let mean = mean_batch(64).await;
    assert!(mean >= 48, "of 64 clients, {mean} travel together");
    let mean = mean_batch(256).await;
    assert!((48..=128).contains(&mean), "of 256 clients, {mean} travel together");
}

/// The server responds to the first call after `first`, if given, and to no other. Returns the sizes of the batches in
/// flight, and how many of 400 items were refused.
async fn behind_a_stall(first: Option<Duration>, weight: usize) -> (Vec<usize>, usize) {
    let (calls, mut seen) = mpsc::unbounded_channel();
    let batcher = Batcher::pipelined(PIPELINED, move |items: Vec<Option<Duration>>, _| {
        calls.send(items.len() * weight).unwrap();
        async move {
            sleep(items[0].unwrap_or(Duration::from_secs(60))).await;
            Ok::<_, ()>(items)
        }
    });
    if first.is_some() {
        batcher.run(first, soon()).await.unwrap();
        seen.recv().await;
    }
    let arrival = async |nth: u32| {
        sleep(Duration::from_millis(2) * nth).await;
        batcher.run_weighing(weight, None, soon()).await
    };
    let results = futures::future::join_all((0..400).map(arrival)).await;
    let refused = results.into_iter().filter(|result| *result == Err(NoResult::Full)).count();
    (std::iter::from_fn(|| seen.try_recv().ok()).collect(), refused)
}

#[tokio::test(start_paused = true)]
async fn what_is_in_flight_stays_bounded_and_the_rest_is_refused() {
    assert_eq!(behind_a_stall(None, 1).await, (vec![1; MAX_IN_FLIGHT], 400 - 100 - MAX_IN_FLIGHT));
    assert_eq!(behind_a_stall(None, 50).await, (vec![50; 2], 396));
    let (sizes, refused) = behind_a_stall(Some(CALL), 1).await;
    assert!(sizes.len() <= 8 && sizes.iter().sum::<usize>() <= 100 && refused >= 200, "{sizes:?}, {refused}");
}
