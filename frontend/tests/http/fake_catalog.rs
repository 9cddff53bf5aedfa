//! A fake catalog with one replica and a small order server. Tests decide when it answers reads, sends changes, and has
//! a quorum.

mod selling;

use std::{
    collections::BTreeMap,
    io,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use bytes::Bytes;
use catalog_client::{
    Action, Answer, Change, Command, Event, FullOrder, Hold, Item, ItemNumber, OrderId, Outcome, Revision, Version,
    frame::{FrameReader, Purpose, Welcome, accept, answer_hello, decode, encode, write_frame},
    net::{OwnedReadHalf, OwnedWriteHalf},
    protocol::{
        CHUNK, Data, Envelope, RESPONSE, ReadAt, ReadScope, Refusal, Request, Response, Status, WATCH, WatchFrame,
        WatchFrom,
    },
};
use http_body_util::{BodyExt, Full};
use hyper::{server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use order_client::{BATCH_PATH, BatchAnswer, PlaceBatch, Placed};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::{Notify, mpsc},
    time::sleep,
};

/// The data of the catalog, and the switches of the tests.
#[derive(Debug)]
pub struct CatalogState {
    pub items: BTreeMap<u64, Item>,
    pub orders: Vec<FullOrder>,
    holds: BTreeMap<OrderId, Hold>,
    /// The most units for one customer. Nobody keeps to it.
    limits: BTreeMap<ItemNumber, u64>,
    pub revision: Revision,
    events: Vec<Event>,
    /// While this is true, reads wait. They are answered from the state at which they arrived.
    pub hold_reads: bool,
    /// Whether changes are sent.
    pub stream: bool,
    /// Whether a ReadIndex, a write or a linearizable read is answered.
    pub quorum: bool,
    /// Changes before this revision are no longer kept.
    pub oldest: Revision,
    /// Number of reads of items and lists that have arrived.
    pub reads: usize,
}

/// A handle to the fake catalog. Cheap to clone.
#[derive(Debug, Clone)]
pub struct FakeCatalog {
    state: Arc<Mutex<CatalogState>>,
    moved: Arc<Notify>,
}

impl FakeCatalog {
    /// Starts the replica and the order server. Returns their addresses.
    pub async fn start(items: Vec<Item>) -> (Self, String, String) {
        let state = CatalogState {
            items: items.into_iter().map(|item| (item.item_number, item)).collect(),
            orders: Vec::new(),
            holds: BTreeMap::new(),
            limits: BTreeMap::new(),
            revision: 5,
            events: Vec::new(),
            hold_reads: false,
            stream: true,
            quorum: true,
            oldest: 0,
            reads: 0,
        };
        let catalog = Self { state: Arc::new(Mutex::new(state)), moved: Arc::new(Notify::new()) };
        let (replica, order) = (bind().await, bind().await);
        let addresses = [&replica, &order].map(|listener| listener.local_addr().unwrap().to_string());
        let serving = catalog.clone();
        tokio::spawn(async move {
            while let Ok((stream, _)) = replica.accept().await {
                tokio::spawn(serving.clone().serve(stream));
            }
        });
        tokio::spawn(catalog.clone().sell(order));
        let [replica, order] = addresses;
        (catalog, replica, order)
    }

    /// Reads or changes the state.
    pub fn with<T>(&self, f: impl FnOnce(&mut CatalogState) -> T) -> T {
        let result = f(&mut self.lock());
        self.moved.notify_waiters();
        result
    }

    /// Makes a write that does not come from the front end.
    pub fn write(&self, action: Action) -> Answer {
        self.with(|state| state.apply(&[command(action)]).remove(0))
    }

    fn lock(&self) -> MutexGuard<'_, CatalogState> {
        self.state.lock().unwrap()
    }

    async fn until(&self, ready: impl Fn(&CatalogState) -> bool) {
        while !ready(&self.lock()) {
            // Every change of the state wakes it. The timeout covers a change in between.
            let _ = tokio::time::timeout(Duration::from_millis(5), self.moved.notified()).await;
        }
    }

    async fn serve(self, stream: TcpStream) -> io::Result<()> {
        let (hello, mut reader, mut writer) = accept(stream).await?;
        answer_hello(&mut writer, &Welcome::Accepted { id: hello.receiver, incarnation: 1 }).await?;
        if hello.purpose == Purpose::Watch {
            return self.send_changes(reader, writer).await;
        }
        let (answers, mut outbox) = mpsc::unbounded_channel::<Envelope<Response>>();
        tokio::spawn(async move {
            while let Some(answer) = outbox.recv().await {
                write_frame(&mut writer, RESPONSE, &encode(&answer)).await?;
            }
            io::Result::Ok(())
        });
        while let Some(frame) = reader.next().await? {
            let Envelope { id, body } = decode(&frame.payload)?;
            let (catalog, answers) = (self.clone(), answers.clone());
            tokio::spawn(async move {
                for body in catalog.answer(body).await {
                    let _ = answers.send(Envelope { id, body });
                }
            });
        }
        Ok(())
    }

    async fn answer(&self, request: Request) -> Vec<Response> {
        match request {
            Request::Status => vec![Response::Status(Box::new(self.lock().status()))],
            Request::ReadIndex { .. } => {
                self.until(|state| state.quorum).await;
                vec![Response::ReadIndex(self.lock().revision)]
            }
            Request::Submit { commands, .. } => {
                self.until(|state| state.quorum).await;
                vec![Response::Submitted { leader: 1, answers: self.with(|state| state.apply(&commands)) }]
            }
            // The Raft group never changes.
            Request::Members { .. }
            | Request::ChangeMembers { .. }
            | Request::Snapshot
            | Request::TransferLeader { .. }
            | Request::Upgrade(_) => vec![],
            Request::Read { view, at, wait_ms } => {
                let parts = self.read(view, at);
                match tokio::time::timeout(Duration::from_millis(wait_ms.into()), parts).await {
                    Ok(parts) => parts,
                    Err(_) => vec![Response::Refused(Refusal::Unavailable("not there yet".to_owned()))],
                }
            }
        }
    }

    async fn read(&self, view: ReadScope, at: ReadAt) -> Vec<Response> {
        let least = if let ReadAt::AtLeast(least) = at { least } else { 0 };
        self.until(|state| state.revision >= least).await;
        let parts = self.with(|state| {
            state.reads += 1;
            state.read(&view)
        });
        self.until(|state| !state.hold_reads).await;
        parts
    }

    async fn send_changes(self, mut reader: FrameReader<OwnedReadHalf>, mut writer: OwnedWriteHalf) -> io::Result<()> {
        let Some(frame) = reader.next().await? else { return Ok(()) };
        let WatchFrom { after } = decode(&frame.payload)?;
        let mut prev = after.unwrap_or_else(|| self.lock().revision);
        loop {
            let frame = self.with(|state| state.stream.then(|| state.changes_after(prev)));
            match frame {
                // The stream is cut, so close the connection.
                None => return Ok(()),
                Some(frame) => {
                    write_frame(&mut writer, WATCH, &encode(&frame)).await?;
                    match frame {
                        WatchFrame::Events { upto, .. } => prev = upto,
                        WatchFrame::Compacted { .. } => return Ok(()),
                    }
                }
            }
            let moved = self.until(|state| !state.stream || state.revision > prev);
            let _ = tokio::time::timeout(Duration::from_millis(50), moved).await;
        }
    }

    async fn sell(self, listener: TcpListener) {
        while let Ok((stream, _)) = listener.accept().await {
            let catalog = self.clone();
            let service = service_fn(move |request: hyper::Request<hyper::body::Incoming>| {
                let catalog = catalog.clone();
                async move {
                    if request.uri().path() != BATCH_PATH {
                        return io::Result::Ok(hyper::Response::new(Full::<Bytes>::default()));
                    }
                    let body = request.into_body().collect().await.map_err(io::Error::other)?.to_bytes();
                    let batch: PlaceBatch = decode(&body)?;
                    catalog.until(|state| state.quorum).await;
                    let answers = catalog.with(|state| state.apply(&batch.commands));
                    let answers = answers.into_iter().map(|answer| Ok(Placed { leader: 1, answer })).collect();
                    Ok(hyper::Response::new(Full::new(encode(&BatchAnswer { answers }).into())))
                }
            });
            tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
        }
    }
}

/// A command with a new id.
pub fn command(action: Action) -> Command {
    Command { id: Default::default(), origin: catalog_client::KeyOrigin::Made, born: 0, action }
}

async fn bind() -> TcpListener {
    TcpListener::bind("127.0.0.1:0").await.unwrap()
}

impl CatalogState {
    /// Applies one log entry with these commands.
    fn apply(&mut self, commands: &[Command]) -> Vec<Answer> {
        self.revision += 1;
        let mut changes = Vec::new();
        let answers = commands.iter().zip(0..).map(|(command, n)| {
            let version = Version { revision: self.revision, n };
            Answer { version, outcome: self.decide(command, version, &mut changes) }
        });
        let answers = answers.collect();
        self.events.push(Event { revision: self.revision, changes });
        answers
    }

    fn decide(&mut self, command: &Command, version: Version, changes: &mut Vec<Change>) -> Outcome {
        match &command.action {
            Action::AddItem { item_number, title, topic, cost, quantity } => {
                let next = self.items.keys().last().map_or(1, |last| last + 1);
                let item_number = item_number.unwrap_or(next);
                if self.items.contains_key(&item_number) {
                    return Outcome::NumberTaken { item_number };
                }
                let (title, topic) = (title.clone(), topic.clone());
                let item = Item { item_number, title, topic, cost: *cost, quantity: *quantity, version };
                self.items.insert(item_number, item.clone());
                changes.push(Change::Put { item: item.clone(), old_topic: None });
                Outcome::Added(item)
            }
            Action::ChangeItem { item_number, title, topic, cost, add_quantity, if_match } => {
                let Some(item) = self.items.get_mut(item_number) else {
                    return Outcome::NoSuchItem { item_number: *item_number };
                };
                if if_match.is_some_and(|version| version != item.version) {
                    return Outcome::ChangedSince { version: item.version };
                }
                let Some(quantity) = item.quantity.checked_add_signed(add_quantity.unwrap_or(0)) else {
                    return Outcome::BelowZero { item_number: *item_number, left: item.quantity };
                };
                let old_topic = topic.as_ref().filter(|new| **new != item.topic).map(|_| item.topic.clone());
                (item.quantity, item.version) = (quantity, version);
                item.title = title.clone().unwrap_or_else(|| item.title.clone());
                item.topic = topic.clone().unwrap_or_else(|| item.topic.clone());
                item.cost = cost.unwrap_or(item.cost);
                changes.push(Change::Put { item: item.clone(), old_topic });
                Outcome::Changed(item.clone())
            }
            Action::WithdrawItem { item_number, if_match: Some(version) }
                if self.items.get(item_number).is_some_and(|item| item.version != *version) =>
            {
                Outcome::ChangedSince { version: self.items[item_number].version }
            }
            Action::WithdrawItem { item_number, .. } => match self.items.remove(item_number) {
                None => Outcome::NoSuchItem { item_number: *item_number },
                Some(item) => {
                    changes.push(Change::Withdrawn { item_number: *item_number, topic: item.topic, version });
                    Outcome::Withdrawn
                }
            },
            Action::ChangeLimit { item_number, title, topic, cost, add_quantity, if_match, per_customer } => {
                match per_customer {
                    Some(limit) => self.limits.insert(*item_number, *limit),
                    None => self.limits.remove(item_number),
                };
                let (item_number, title, topic) = (*item_number, title.clone(), topic.clone());
                let (cost, add_quantity, if_match) = (*cost, *add_quantity, *if_match);
                let action = Action::ChangeItem { item_number, title, topic, cost, add_quantity, if_match };
                self.decide(&Command { action, ..command.clone() }, version, changes)
            }
            Action::ImportItems { items, .. } => {
                for new in items.iter().cloned() {
                    let catalog_client::NewItem { item_number, title, topic, cost, quantity } = new;
                    let item = Item { item_number, title, topic, cost, quantity, version };
                    self.items.insert(item_number, item.clone());
                    changes.push(Change::Put { item, old_topic: None });
                }
                Outcome::Imported { added: items.len() as u64, updated: 0, kept: 0 }
            }
            _ => self.sell(command, version, changes).unwrap_or_else(|refusal| refusal),
        }
    }

    fn changes_after(&self, prev: Revision) -> WatchFrame {
        if prev < self.oldest {
            return WatchFrame::Compacted { oldest: self.oldest };
        }
        let events = self.events.iter().filter(|event| event.revision > prev && !event.changes.is_empty());
        // A bookmark never goes back, even if the watcher's position is in the future.
        WatchFrame::Events { prev, upto: self.revision.max(prev), events: events.cloned().collect() }
    }

    fn read(&self, view: &ReadScope) -> Vec<Response> {
        let (revision, last) = (self.revision, true);
        let data = match view {
            ReadScope::Item(n) => Data::Item(self.items.get(n).cloned()),
            ReadScope::Items { topic, after, limit, .. } => {
                let wanted = self.items.values().filter(|item| {
                    item.item_number > after.unwrap_or(0) && topic.as_ref().is_none_or(|topic| **topic == *item.topic)
                });
                let mut items: Vec<Item> = wanted.cloned().collect();
                let limit = limit.map_or(usize::MAX, |limit| limit as usize);
                let more = items.len() > limit;
                items.truncate(limit);
                return in_parts(items, more, revision);
            }
            other => self.read_sales(other),
        };
        vec![Response::Read { revision, data, last }]
    }

    fn status(&self) -> Status {
        Status {
            node: "catalog-1".to_owned(),
            id: 1,
            role: "leader".to_owned(),
            leader: Some(1),
            term: 1,
            last_log: self.revision,
            committed: self.revision,
            applied: self.revision,
            snapshot: 0,
            purged: 0,
            state_hash: String::new(),
            items: self.items.len() as u64,
            orders: self.orders.len() as u64,
            voters: vec![1],
            learners: vec![],
            durability: "fsync".to_owned(),
            version: String::new(),
        }
    }
}

fn in_parts(mut items: Vec<Item>, more: bool, revision: Revision) -> Vec<Response> {
    let mut parts = Vec::new();
    loop {
        let rest = items.split_off(items.len().min(CHUNK));
        let last = rest.is_empty();
        let data = Data::Items { items: std::mem::replace(&mut items, rest), more: more && last };
        parts.push(Response::Read { revision, data, last });
        if last {
            return parts;
        }
    }
}

/// Waits for a condition, and fails the test if it does not become true.
pub async fn eventually(what: &str, mut ready: impl AsyncFnMut() -> bool) {
    let patience = tokio::time::Instant::now() + Duration::from_secs(20);
    while !ready().await {
        assert!(tokio::time::Instant::now() < patience, "waited in vain: {what}");
        sleep(Duration::from_millis(5)).await;
    }
}
