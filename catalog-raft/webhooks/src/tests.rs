//! The sender on a clock that the tests control, with a journal in memory and a receiver that follows a script.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use catalog_model::{
    CommandId, Revision, Version,
    v2::{
        Cursor, Data, EntryKind, JournalEntry, JournalPage, PausedBy, Position, ReadScope, Secret, Webhook,
        WebhookProgress,
    },
};
use serde_json::Value;
use tokio::{
    sync::watch,
    task::JoinHandle,
    time::{Instant, sleep},
};

use crate::{Counters, Reply, Request, Store, Subscription, Transport, events::MAX_BODY};

const ID: CommandId = CommandId(7);

struct Shop {
    webhook: Mutex<Webhook>,
    journal: Mutex<Vec<JournalEntry>>,
    revision: watch::Sender<Revision>,
    reports: Mutex<Vec<Instant>>,
    is_deposed: Mutex<bool>,
    began: Instant,
    counters: Counters,
}

fn cursor(revision: Revision) -> Cursor {
    Cursor { version: Version { revision, n: 0 }, step: 0 }
}

impl Shop {
    fn new(batch: u32) -> Arc<Self> {
        let (start, version) = (Position::Journal(Cursor::START), Cursor::START.version);
        let webhook = Mutex::new(Webhook::new(
            ID,
            "https://erp.example/".into(),
            vec!["*".into()],
            batch,
            start,
            version,
            version,
        ));
        let (journal, reports, is_deposed, counters) = Default::default();
        Arc::new(Self {
            webhook,
            journal,
            revision: watch::Sender::new(0),
            reports,
            is_deposed,
            began: Instant::now(),
            counters,
        })
    }

    fn sell(&self, count: usize, reason: &str) {
        let mut journal = self.journal.lock().unwrap();
        for _ in 0..count {
            let mut entry =
                JournalEntry::new(cursor(journal.len() as u64 + 1), self.now_ms(), EntryKind::Order, Vec::new());
            entry.reason = Some(reason.into());
            journal.push(entry);
        }
        self.revision.send_modify(|revision| *revision += 1);
    }

    fn change(&self, change: impl FnOnce(&mut Webhook)) {
        let mut webhook = self.webhook.lock().unwrap();
        webhook.version.revision += 1;
        change(&mut webhook);
        self.revision.send_modify(|revision| *revision += 1);
    }

    fn stored(&self) -> Webhook {
        self.webhook.lock().unwrap().clone()
    }
}

impl Store for Shop {
    fn ids(&self) -> Vec<CommandId> {
        vec![ID]
    }

    fn subscription(&self, _: CommandId) -> Option<Subscription> {
        Some(Subscription { webhook: self.stored(), secrets: vec![Secret::default()], headers: Default::default() })
    }

    fn revisions(&self) -> watch::Receiver<Revision> {
        self.revision.subscribe()
    }

    fn read(&self, scope: &ReadScope) -> Option<Data> {
        let ReadScope::Journal(query) = scope else { return None };
        let (journal, after) = (self.journal.lock().unwrap(), query.after?);
        let rest = &journal[after.version.revision as usize..];
        let entries: Vec<_> = rest.iter().take(query.limit as usize).cloned().collect();
        let (next, more) = (entries.last().map_or(after, |last| last.cursor), entries.len() < rest.len());
        Some(Data::Journal(JournalPage::new(entries, next, more)))
    }

    async fn still_leads(&self) -> bool {
        !*self.is_deposed.lock().unwrap()
    }

    async fn report(&self, reports: Vec<WebhookProgress>) -> bool {
        self.reports.lock().unwrap().push(Instant::now());
        let mut webhook = self.webhook.lock().unwrap();
        for report in reports.into_iter().filter(|report| report.version == webhook.version).collect::<Vec<_>>() {
            (webhook.position, webhook.health) = (report.position, report.health);
            webhook.paused_by = webhook.paused_by.or(report.is_gone.then_some(PausedBy::Receiver));
        }
        self.revision.send_modify(|revision| *revision += 1);
        true
    }

    fn now_ms(&self) -> u64 {
        1_800_000_000_000 + self.began.elapsed().as_millis() as u64
    }

    fn counters(&self) -> &Counters {
        &self.counters
    }
}

/// Answers with `reply`, or hangs without one.
#[derive(Clone, Default)]
struct Receiver {
    reply: Arc<Mutex<Option<Reply>>>,
    attempts: Arc<Mutex<Vec<(Instant, Request, bool)>>>,
}

impl Receiver {
    fn answer(&self, status: u16, retry_after: Option<u64>) {
        *self.reply.lock().unwrap() = Some(Reply { status, retry_after: retry_after.map(Duration::from_secs) });
    }

    /// The revisions of the events that it has accepted.
    fn accepted(&self) -> Vec<Revision> {
        let attempts = self.attempts.lock().unwrap();
        let bodies = attempts
            .iter()
            .filter(|(.., ok)| *ok)
            .map(|(_, request, _)| serde_json::from_slice(&request.body).unwrap());
        let events = bodies.flat_map(|body: Value| body["data"]["events"].as_array().cloned().unwrap_or(vec![body]));
        events
            .map(|event| event["data"]["cursor"].as_str().unwrap().parse::<Cursor>().unwrap().version.revision)
            .collect()
    }

    fn waits(&self) -> Vec<f64> {
        self.attempts.lock().unwrap().windows(2).map(|pair| (pair[1].0 - pair[0].0).as_secs_f64()).collect()
    }
}

impl Transport for Receiver {
    async fn post(&mut self, _: &str, request: Request) -> Result<Reply, String> {
        let reply = *self.reply.lock().unwrap();
        self.attempts.lock().unwrap().push((Instant::now(), request, reply.is_some_and(|reply| reply.status == 204)));
        match reply {
            Some(reply) => Ok(reply),
            None => std::future::pending().await,
        }
    }
}

fn start(shop: &Arc<Shop>, receiver: &Receiver) -> JoinHandle<()> {
    tokio::spawn(crate::run(shop.clone(), receiver.clone()))
}

async fn seconds(count: u64) {
    sleep(Duration::from_secs(count)).await;
}

#[tokio::test(start_paused = true)]
async fn a_receiver_that_is_down_for_an_hour_gets_everything_afterwards_in_order() {
    let (shop, receiver) = (Shop::new(1), Receiver::default());
    receiver.answer(503, None);
    start(&shop, &receiver);
    for minute in 1..=60 {
        shop.sell(5, "");
        seconds(60).await;
        let (stored, now_ms) = (shop.stored(), shop.now_ms());
        assert_eq!(stored.state(now_ms), if minute < 5 { "active" } else { "failing" }, "{minute}");
        assert_eq!((stored.lag_ms(now_ms) / 60_000, stored.position), (minute, Position::Journal(Cursor::START)));
    }
    for (failures, wait) in (0..).zip(receiver.waits()) {
        let full = 2_f64.powi(failures).min(600.0);
        assert!((0.8 * full..=full + 0.1).contains(&wait), "wait {failures} took {wait} s");
    }
    let attempts = receiver.attempts.lock().unwrap().clone();
    assert!(
        attempts
            .iter()
            .all(|(_, request, _)| request.headers[0].1 == "evt_1-0-0" && request.body == attempts[0].1.body)
    );

    receiver.answer(204, None);
    seconds(610).await;
    assert_eq!(receiver.accepted(), Vec::from_iter(1..=300));
    let stored = shop.stored();
    assert_eq!((stored.state(shop.now_ms()), stored.lag_ms(shop.now_ms())), ("active", 0));
    assert_eq!(
        (stored.position, stored.health.last_failure.unwrap().status),
        (Position::Journal(cursor(300)), Some(503))
    );
}

#[tokio::test(start_paused = true)]
async fn only_a_timely_success_counts_and_410_pauses() {
    let (shop, receiver) = (Shop::new(1), Receiver::default());
    shop.sell(1, "");
    start(&shop, &receiver);
    let error = || shop.stored().health.last_failure.and_then(|failure| failure.error).unwrap_or_default();
    seconds(14).await;
    assert_eq!((&*error(), shop.stored().lag_ms(shop.now_ms())), ("", 14_000));
    receiver.answer(302, Some(100));
    sleep(Duration::from_millis(1_500)).await;
    assert_eq!(&*error(), "no response within 15 s");
    seconds(50).await;
    assert!(error().starts_with("status 302: redirects"));
    receiver.answer(410, None);
    seconds(1_000).await;
    assert_eq!((receiver.waits().len(), receiver.waits()[1].round()), (2, 100.0));
    assert_eq!(shop.stored().paused_by, Some(PausedBy::Receiver));

    receiver.answer(204, None);
    shop.change(|webhook| webhook.paused_by = None);
    seconds(1).await;
    assert_eq!(receiver.accepted(), [1]);
}

#[tokio::test(start_paused = true)]
async fn a_new_leader_repeats_about_a_second_and_only_a_seek_goes_back() {
    let (shop, receiver) = (Shop::new(1), Receiver::default());
    receiver.answer(204, None);
    let leader = start(&shop, &receiver);
    for round in 0..55 {
        shop.sell(1, "");
        if round == 25 {
            shop.change(|webhook| webhook.batch = 2);
        }
        sleep(Duration::from_millis(100)).await;
    }
    leader.abort();
    assert_eq!(receiver.accepted(), Vec::from_iter(1..=55));
    assert!(shop.reports.lock().unwrap().windows(2).all(|pair| pair[1] - pair[0] >= Duration::from_secs(1)));

    start(&shop, &receiver);
    seconds(3).await;
    let repeated = receiver.accepted().split_off(55);
    assert!((1..=11).contains(&repeated.len()) && repeated.last() == Some(&55), "{repeated:?}");
    let reports = shop.reports.lock().unwrap().len();
    seconds(60).await;
    assert_eq!(shop.reports.lock().unwrap().len(), reports, "a quiet store writes nothing");

    shop.change(|webhook| (webhook.position, webhook.epoch) = (Position::Journal(cursor(50)), webhook.version));
    seconds(1).await;
    assert_eq!(receiver.accepted()[55 + repeated.len()..], [51, 52, 53, 54, 55]);
}

#[tokio::test(start_paused = true)]
async fn batches_keep_to_their_count_and_to_a_mebibyte() {
    let (shop, receiver) = (Shop::new(300), Receiver::default());
    receiver.answer(204, None);
    shop.sell(600, "");
    shop.sell(300, &"x".repeat(10_000));
    start(&shop, &receiver);
    seconds(1).await;
    assert_eq!(receiver.accepted(), Vec::from_iter(1..=900));
    let attempts = receiver.attempts.lock().unwrap();
    assert_eq!((attempts.len(), &*attempts[1].1.headers[0].1), (5, "batch_evt_301-0-0_evt_600-0-0"));
    assert!(attempts.iter().all(|(_, request, _)| request.body.len() <= MAX_BODY));
}

#[tokio::test(start_paused = true)]
async fn a_sender_that_is_not_confirmed_as_leader_holds_back_what_it_has_read() {
    let (shop, receiver) = (Shop::new(1), Receiver::default());
    receiver.answer(503, Some(5));
    shop.sell(2, "");
    start(&shop, &receiver);
    seconds(1).await;
    *shop.is_deposed.lock().unwrap() = true;
    receiver.answer(204, None);
    seconds(30).await;
    assert_eq!(receiver.attempts.lock().unwrap().len(), 1);
    *shop.is_deposed.lock().unwrap() = false;
    seconds(5).await;
    assert_eq!(receiver.accepted(), [1, 2]);
}
