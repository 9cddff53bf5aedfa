//! Clients that watch while things change: whether each is told everything, how soon, and what it costs; and clients that do
//! not read, which must be told that they have missed something. Must not know how changes reach a front end.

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
use server_kit::text::grouped;
use tokio::{
    io::{AsyncReadExt, AsyncWriteExt},
    net::{TcpSocket, TcpStream},
    sync::watch,
    task::JoinSet,
    time::{sleep, timeout},
};

use crate::{
    figure::{Bound, Figure},
    growth::FEW,
    ledger,
    report::Report,
    settings::Settings,
    store::Store,
};

const ROW: &str = "watchers";
/// Writes a second, and the clients that make them.
const WRITES: u32 = 50;
const WRITERS: u32 = 5;
/// An event may take so long.
const DELIVERED: Duration = Duration::from_secs(1);
/// How long a stream may take to begin, or to end.
const TIMEOUT: Duration = Duration::from_secs(60);
/// Clients that do not read.
const LAGGARDS: u64 = 100;
/// Entries, each of which changes all items: more changes than anybody keeps.
const MISSED_ENTRIES: u64 = 400;
/// The receive buffer of a client that does not read, in bytes: what the kernel holds is no front end's business.
const SMALL_BUFFER: u32 = 4 << 10;

/// Events that a watcher has seen: their revisions, and when they came.
type Seen = Vec<(u64, Instant)>;

/// Measures clients that watch, then some that do not read.
pub async fn run(settings: &Settings, report: &mut Report) -> anyhow::Result<()> {
    let (store, _) = Store::start(ROW, FEW, Options::new()).await?;
    watched(settings, &store, report).await?;
    laggards(&store, report).await
}

async fn watched(settings: &Settings, store: &Store, report: &mut Report) -> anyhow::Result<()> {
    let before = store.memory("frontend-1").await?;
    let (over, is_over) = watch::channel(false);
    let mut watchers = JoinSet::new();
    for _ in 0..settings.watchers {
        watchers.spawn(follow(open(&store.front(), None).await?, is_over.clone()));
    }
    let template = Template::new(Method::Get, &store.front(), "/update_q/{item}/1", None);
    let items = format!("1-{WRITERS}").parse()?;
    let requests = Requests::new("buy".parse()?, items, Order::Uniform, template.clone(), template)?;
    let plan = Plan::new(store.front(), requests, WRITERS);
    let writers = Clients::start(Plan { rate: Some(WRITES), record_from: Some(Duration::ZERO), ..plan });
    sleep(Duration::from_secs(u64::from(settings.seconds) * 3)).await;
    let written = writers.finish().await?.recorded;
    sleep(DELIVERED * 2).await;
    let with = store.memory("frontend-1").await?;
    over.send(true)?;
    let mut seen = Vec::new();
    while let Some(watcher) = watchers.join_next().await {
        seen.push(watcher??);
    }
    let delivery = Delivery::of(&written, &seen);
    let at = format!("{} watchers, {WRITES} writes/s", grouped(settings.watchers.into()));
    let figure = |what: &str, unit, value| Figure::new(ROW, what, &at, unit, [value]);
    report.add(figure("an event, until half have it", "ms", delivery.half_ms))?;
    let slowest = figure("an event, until the last has it", "ms", delivery.slowest_ms);
    report.add(slowest.bound(Bound::AtMost(DELIVERED.as_secs_f64() * 1e3)))?;
    let wrong = figure("events missed or out of order", "", delivery.wrong as f64);
    report.add(wrong.bound(Bound::AtMost(0.0)))?;
    let each = (with - before).max(0.0) * 1e3 / f64::from(settings.watchers);
    report.add(figure("memory of the front end, for each watcher", "kB", each))
}

/// Begins to watch, with a receive buffer of so many bytes if that matters.
async fn open(address: &str, buffer: Option<u32>) -> anyhow::Result<TcpStream> {
    let socket = TcpSocket::new_v4()?;
    if let Some(bytes) = buffer {
        socket.set_recv_buffer_size(bytes)?;
    }
    let mut stream = socket.connect(address.parse()?).await?;
    stream.write_all(format!("GET /v1/watch HTTP/1.1\r\nhost: {address}\r\n\r\n").as_bytes()).await?;
    // Once something is answered, whatever happens is in the stream.
    timeout(TIMEOUT, stream.readable()).await.context("a stream does not begin")??;
    Ok(stream)
}

/// Notes what a stream tells, until it is over.
async fn follow(mut stream: TcpStream, mut over: watch::Receiver<bool>) -> anyhow::Result<Seen> {
    let (mut messages, mut seen, mut bytes) = (Messages::default(), Vec::new(), vec![0; 4 << 10]);
    loop {
        let read = tokio::select! {
            read = stream.read(&mut bytes) => read?,
            _ = over.changed() => return Ok(seen),
        };
        ensure!(read > 0, "a stream has ended");
        let now = Instant::now();
        messages.take(&bytes[..read], |event, id| {
            if event == "change" {
                seen.push((id, now));
            }
        });
    }
}

/// Takes a stream of Server-Sent Events apart. Its messages come whole within the parts of the HTTP body, so the lines
/// between those are passed over.
#[derive(Default)]
struct Messages {
    line: Vec<u8>,
    id: Option<u64>,
}

impl Messages {
    /// Tells of each message's kind and id.
    fn take(&mut self, mut bytes: &[u8], mut tell: impl FnMut(&str, u64)) {
        while let Some(end) = bytes.iter().position(|byte| *byte == b'\n') {
            self.line.extend_from_slice(&bytes[..end]);
            bytes = &bytes[end + 1..];
            let line = std::str::from_utf8(&self.line).unwrap_or_default();
            if let Some(id) = line.strip_prefix("id: ") {
                self.id = id.parse().ok();
            } else if let (Some(event), Some(id)) = (line.strip_prefix("event: "), self.id) {
                tell(event, id);
            }
            self.line.clear();
        }
        self.line.extend_from_slice(bytes);
    }
}

#[derive(Debug, PartialEq)]
struct Delivery {
    half_ms: f64,
    slowest_ms: f64,
    /// Events that a watcher was not told, or in another order.
    wrong: usize,
}

impl Delivery {
    fn of(written: &[Recorded], seen: &[Seen]) -> Self {
        let mut since: BTreeMap<u64, Instant> = BTreeMap::new();
        for write in written {
            // Two of one revision came together: the earlier one waited longer. Times count from when a write was due: a front
            // end that is too busy to take it is slow, too.
            since.entry(write.revision).and_modify(|known| *known = write.since.min(*known)).or_insert(write.since);
        }
        let (mut times, mut wrong) = (Vec::new(), 0);
        for events in seen {
            wrong += events.windows(2).filter(|pair| pair[0].0 >= pair[1].0).count();
            let took =
                events.iter().filter_map(|(revision, at)| Some(at.saturating_duration_since(*since.get(revision)?)));
            let told = times.len();
            times.extend(took.map(|took| took.as_secs_f64() * 1e3));
            wrong += since.len().saturating_sub(times.len() - told);
        }
        times.sort_by(f64::total_cmp);
        let at = |place: usize| times.get(place).copied().unwrap_or(f64::NAN);
        Self { half_ms: at(times.len() / 2), slowest_ms: at(times.len().saturating_sub(1)), wrong }
    }
}

/// Clients that begin to watch and then do not read, while more happens than anybody keeps. Then they read.
async fn laggards(store: &Store, report: &mut Report) -> anyhow::Result<()> {
    let before = store.memory("frontend-1").await?;
    let mut streams = Vec::new();
    for _ in 0..LAGGARDS {
        streams.push(open(&store.front(), Some(SMALL_BUFFER)).await?);
    }
    ledger::change_all(&store.catalog(), store.items, MISSED_ENTRIES).await?;
    let with = store.memory("frontend-1").await?;
    let mut readers = JoinSet::new();
    for stream in streams {
        readers.spawn(timeout(TIMEOUT, is_told(stream)));
    }
    let mut untold = 0;
    while let Some(reader) = readers.join_next().await {
        untold += u32::from(!matches!(reader?, Ok(Ok(true))));
    }
    let at = format!("{LAGGARDS} watchers that do not read");
    let memory = (with - before).max(0.0);
    report.add(Figure::new(ROW, "memory of the front end for them", &at, "MB", [memory]))?;
    let untold = Figure::new(ROW, "not told that they missed something", &at, "", [f64::from(untold)]);
    report.add(untold.bound(Bound::AtMost(0.0)))
}

/// Reads a stream until it says that something is missing: whether it does, with all before that in order.
async fn is_told(mut stream: TcpStream) -> anyhow::Result<bool> {
    let (mut messages, mut bytes) = (Messages::default(), vec![0; 64 << 10]);
    let (mut last, mut told, mut is_ordered) = (0, false, true);
    while !told && is_ordered {
        let read = stream.read(&mut bytes).await?;
        if read == 0 {
            return Ok(false);
        }
        messages.take(&bytes[..read], |event, id| {
            is_ordered &= !told && id >= last;
            (last, told) = (id, event == "compacted");
        });
    }
    Ok(told && is_ordered)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_found_however_they_are_cut() {
        let stream = b"HTTP/1.1 200 OK\r\n\r\n2c\r\nid: 5\nevent: bookmark\ndata: {\"revision\":5}\n\n\r\n\
            30\r\nid: 7\nevent: change\ndata: {\"revision\":7}\n\n\r\n";
        for size in [1, 7, 20, stream.len()] {
            let (mut messages, mut seen) = (Messages::default(), Vec::new());
            for part in stream.chunks(size) {
                messages.take(part, |event, id| seen.push((event.to_owned(), id)));
            }
            assert_eq!(seen, [("bookmark".to_owned(), 5), ("change".to_owned(), 7)]);
        }
    }

    #[test]
    fn what_is_late_missing_or_out_of_order_is_counted() {
        let began = Instant::now();
        let at = |ms| began + Duration::from_millis(ms);
        let write = |revision, ms| Recorded { request: Vec::new(), since: at(ms), revision };
        let all = vec![(5, at(1)), (6, at(22)), (8, at(30)), (9, at(43))];
        let some = vec![(6, at(30)), (5, at(900))];
        let delivery = Delivery::of(&[write(5, 0), write(6, 20), write(9, 40)], &[all, some]);
        assert_eq!(delivery, Delivery { half_ms: 3.0, slowest_ms: 900.0, wrong: 2 });
    }
}
