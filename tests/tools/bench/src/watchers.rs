//! Many clients of `/v1/watch`: whether each gets every event, how fast, and at what cost in memory. Clients that do
//! not read must be notified that they missed events.

use std::{
    collections::BTreeMap,
    time::{Duration, Instant},
};

use ::tests::{
    Options,
    load::{
        clients::{Clients, Plan, Recorded},
        mix::{Order, Requests},
        template::{Method, Template},
    },
};
use anyhow::{Context, ensure};
use plain_text::grouped;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpSocket, TcpStream},
    sync::watch,
    task::JoinSet,
    time::{sleep, timeout},
};

use crate::{
    figure::{Bound, Figure},
    growth::FEW_ITEMS,
    ledger,
    report::Report,
    settings::Settings,
    store::Store,
};

const ROW: &str = "watchers";
/// Writes per second, and the number of clients that send them.
const WRITE_RATE: u32 = 50;
const WRITERS: u32 = 5;
/// Target for the delivery of an event.
const DELIVERY_TARGET: Duration = Duration::from_secs(1);
/// Timeout for a stream to start, or to report missed events.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Clients that do not read.
const STALLED_CLIENTS: u64 = 100;
/// Log entries that each change all items. That is more changes than any server buffers.
const MISSED_ENTRIES: u64 = 400;
/// Receive buffer of a client that does not read, in bytes. It is small so that the kernel cannot absorb the backlog.
const SMALL_BUFFER: u32 = 4 << 10;

/// The revision and arrival time of each event that a watcher received.
type Seen = Vec<(u64, Instant)>;

pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let (store, _) = Store::start(ROW, FEW_ITEMS, Options::new()).await?;
    measure_delivery(settings, &store, report).await?;
    measure_stalled(&store, report).await
}

async fn measure_delivery(settings: &Settings, store: &Store, report: &mut Report) -> anyhow::Result<()> {
    let before = store.memory("frontend-1").await?;
    let (stop, stop_signal) = watch::channel(false);
    let mut watchers = JoinSet::new();
    for _ in 0..settings.watchers {
        watchers.spawn(record_events(open(&store.front(), None).await?, stop_signal.clone()));
    }
    let template = Template::new(Method::Get, &store.front(), "/update_q/{item}/1", None);
    let items = format!("1-{WRITERS}").parse()?;
    let requests = Requests::new("buy".parse()?, items, Order::Uniform, template.clone(), template)?;
    let plan = Plan::new(store.front(), requests, WRITERS);
    let writers = Clients::start(Plan { rate: Some(WRITE_RATE), record_from: Some(Duration::ZERO), ..plan });
    sleep(Duration::from_secs(u64::from(settings.seconds) * 3)).await;
    let written = writers.finish().await?.recorded;
    sleep(DELIVERY_TARGET * 2).await;
    let after = store.memory("frontend-1").await?;
    stop.send(true)?;
    let mut seen = Vec::new();
    while let Some(watcher) = watchers.join_next().await {
        seen.push(watcher??);
    }
    let delivery = Delivery::of(&written, &seen);
    let at = format!("{} watchers, {WRITE_RATE} writes/s", grouped(settings.watchers.into()));
    let figure = |what: &str, unit, value| Figure::new(ROW, what, &at, unit, [value]);
    report.add(figure("event delivery, median", "ms", delivery.median_ms))?;
    let slowest = figure("event delivery, slowest", "ms", delivery.slowest_ms);
    report.add(slowest.bound(Bound::AtMost(DELIVERY_TARGET.as_secs_f64() * 1e3)))?;
    let wrong = figure("events missed or out of order", "", delivery.wrong as f64);
    report.add(wrong.bound(Bound::AtMost(0.0)))?;
    let per_watcher = (after - before).max(0.0) * 1e3 / f64::from(settings.watchers);
    report.add(figure("memory of the front end, per watcher", "kB", per_watcher))
}

/// Opens a watch stream, optionally with a receive buffer of `buffer` bytes.
async fn open(address: &str, buffer: Option<u32>) -> anyhow::Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    if let Some(bytes) = buffer {
        socket.set_recv_buffer_size(bytes)?;
    }
    let mut stream = socket.connect(address.parse()?).await?;
    stream.write_all(format!("GET /v1/watch HTTP/1.1\r\nhost: {address}\r\n\r\n").as_bytes()).await?;
    // Once the response has started, every later change is in the stream.
    timeout(TIMEOUT, stream.readable()).await.context("a watch stream did not start")??;
    Ok(stream)
}

/// Records change events until `stop` is signaled.
async fn record_events(mut stream: TcpStream, mut stop: watch::Receiver<bool>) -> anyhow::Result<Seen> {
    let (mut parser, mut seen, mut bytes) = (EventParser::default(), Vec::new(), vec![0; 4 << 10]);
    loop {
        let read = tokio::select! {
            read = stream.read(&mut bytes) => read?,
            _ = stop.changed() => return Ok(seen),
        };
        ensure!(read > 0, "a watch stream ended early");
        let now = Instant::now();
        parser.parse(&bytes[..read], |event, id| {
            if event == "change" {
                seen.push((id, now));
            }
        });
    }
}

/// An incremental parser of Server-Sent Events. It ignores the lines of HTTP chunk framing, which is safe because a
/// message never spans two chunks.
#[derive(Default)]
struct EventParser {
    line: Vec<u8>,
    id: Option<u64>,
}

impl EventParser {
    /// Calls `on_event` with the type and id of each message.
    fn parse(&mut self, mut bytes: &[u8], mut on_event: impl FnMut(&str, u64)) {
        while let Some(end) = bytes.iter().position(|byte| *byte == b'\n') {
            self.line.extend_from_slice(&bytes[..end]);
            bytes = &bytes[end + 1..];
            let line = std::str::from_utf8(&self.line).unwrap_or_default();
            if let Some(id) = line.strip_prefix("id: ") {
                self.id = id.parse().ok();
            } else if let (Some(event), Some(id)) = (line.strip_prefix("event: "), self.id) {
                on_event(event, id);
            }
            self.line.clear();
        }
        self.line.extend_from_slice(bytes);
    }
}

#[derive(Debug, PartialEq)]
struct Delivery {
    median_ms: f64,
    slowest_ms: f64,
    /// Events that were missed or out of order.
    wrong: usize,
}

impl Delivery {
    fn of(written: &[Recorded], seen: &[Seen]) -> Self {
        let mut since: BTreeMap<u64, Instant> = BTreeMap::new();
        for write in written {
            // If writes share a revision, use the earliest. Latency counts from the scheduled time of a write, so it
            // includes the wait for a busy front end.
            since.entry(write.revision).and_modify(|known| *known = write.since.min(*known)).or_insert(write.since);
        }
        let (mut times, mut wrong) = (Vec::new(), 0);
        for events in seen {
            wrong += events.windows(2).filter(|pair| pair[0].0 >= pair[1].0).count();
            let took =
                events.iter().filter_map(|(revision, at)| Some(at.saturating_duration_since(*since.get(revision)?)));
            let before = times.len();
            times.extend(took.map(|took| took.as_secs_f64() * 1e3));
            wrong += since.len().saturating_sub(times.len() - before);
        }
        times.sort_by(f64::total_cmp);
        let at = |index: usize| times.get(index).copied().unwrap_or(f64::NAN);
        Self { median_ms: at(times.len() / 2), slowest_ms: at(times.len().saturating_sub(1)), wrong }
    }
}

/// Opens streams that are not read until the servers' buffers have overflowed.
async fn measure_stalled(store: &Store, report: &mut Report) -> anyhow::Result<()> {
    let before = store.memory("frontend-1").await?;
    let mut streams = Vec::new();
    for _ in 0..STALLED_CLIENTS {
        streams.push(open(&store.front(), Some(SMALL_BUFFER)).await?);
    }
    ledger::change_all(&store.catalog(), store.items, MISSED_ENTRIES).await?;
    let after = store.memory("frontend-1").await?;
    let mut readers = JoinSet::new();
    for stream in streams {
        readers.spawn(timeout(TIMEOUT, is_notified(stream)));
    }
    let mut not_notified = 0;
    while let Some(reader) = readers.join_next().await {
        not_notified += u32::from(!matches!(reader?, Ok(Ok(true))));
    }
    let at = format!("{STALLED_CLIENTS} watchers that do not read");
    let memory = (after - before).max(0.0);
    report.add(Figure::new(ROW, "memory of the front end for them", &at, "MB", [memory]))?;
    let not_notified = Figure::new(ROW, "not notified of missed events", &at, "", [f64::from(not_notified)]);
    report.add(not_notified.bound(Bound::AtMost(0.0)))
}

/// Whether the stream reports missed events with `compacted`, and all earlier events are in order.
async fn is_notified(mut stream: TcpStream) -> anyhow::Result<bool> {
    let (mut parser, mut bytes) = (EventParser::default(), vec![0; 64 << 10]);
    let (mut last, mut notified, mut is_ordered) = (0, false, true);
    while !notified && is_ordered {
        let read = stream.read(&mut bytes).await?;
        if read == 0 {
            return Ok(false);
        }
        parser.parse(&bytes[..read], |event, id| {
            is_ordered &= !notified && id >= last;
            (last, notified) = (id, event == "compacted");
        });
    }
    Ok(notified && is_ordered)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parses_fragmented_events() {
        let stream = b"HTTP/1.1 200 OK\r\n\r\n2c\r\nid: 5\nevent: bookmark\ndata: {\"revision\":5}\n\n\r\n\
            30\r\nid: 7\nevent: change\ndata: {\"revision\":7}\n\n\r\n";
        for size in [1, 7, 20, stream.len()] {
            let (mut parser, mut seen) = (EventParser::default(), Vec::new());
            for part in stream.chunks(size) {
                parser.parse(part, |event, id| seen.push((event.to_owned(), id)));
            }
            assert_eq!(seen, [("bookmark".to_owned(), 5), ("change".to_owned(), 7)]);
        }
    }

    #[test]
    fn counts_late_missing_and_reordered_events() {
        let began = Instant::now();
        let at = |ms| began + Duration::from_millis(ms);
        let write = |revision, ms| Recorded { request: Vec::new(), since: at(ms), revision };
        let all = vec![(5, at(1)), (6, at(22)), (8, at(30)), (9, at(43))];
        let some = vec![(6, at(30)), (5, at(900))];
        let delivery = Delivery::of(&[write(5, 0), write(6, 20), write(9, 40)], &[all, some]);
        assert_eq!(delivery, Delivery { median_ms: 3.0, slowest_ms: 900.0, wrong: 2 });
    }
}
