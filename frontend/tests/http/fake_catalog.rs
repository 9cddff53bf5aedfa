//! A fake catalog with one replica and a small order server. Tests decide when it answers reads, sends changes, and has
//! a quorum. The rules are the real ones.

use std::{
    io,
    sync::{Arc, Mutex, MutexGuard},
    time::Duration,
};

use bytes::Bytes;
use catalog_model::{
    Event, Item, Revision,
    encoding::{decode, encode},
    protocol::{self, CHUNK, Envelope, ReadAt, Refusal, Status, WATCH, WatchFrame, WatchFrom},
    stock_events::{self, StockEvent},
    v2::{
        Action, Answer, Attempt, Command, Data, ItemDetails, NewItem, ReadScope, Request, Response, Submitted,
        WebhookProgress,
    },
    wire::encode_response,
};
use catalog_net::{
    OwnedReadHalf, OwnedWriteHalf,
    frame::{FrameReader, Purpose, accept, welcome, write_frame},
};
use catalog_rules::{Level, Limits, MemoryStore};
use http_body_util::{BodyExt, Full};
use hyper::{server::conn::http1, service::service_fn};
use hyper_util::rt::TokioIo;
use order_link::{
    BATCH_PATH,
    v2::{Placed, decode_batch, encode_results},
};
use tokio::{
    net::{TcpListener, TcpStream},
    sync::{Notify, mpsc},
    time::sleep,
};

/// The data of the catalog, and the switches of the tests.
#[derive(Debug)]
pub struct CatalogState {
    pub store: MemoryStore,
    pub revision: Revision,
    /// The time of new log entries.
    pub time_ms: u64,
    events: Vec<Event>,
    stock_events: Vec<StockEvent>,
    /// Whether every read needs a higher feature level than the store has.
    pub lacks_reads: bool,
    /// Whether a `lookup` finds all items, so that a test can compare the results.
    pub ignores_lookup: bool,
    /// The number of items in all lists that were read.
    pub items_read: usize,
    /// A write that is applied after the next read has selected its items, and whose revision that read then names.
    pub write_during_read: Option<Action>,
    /// While this is true, reads wait. They are answered from the state at which they arrived.
    pub hold_reads: bool,
    pub stream: bool,
    /// Whether a ReadIndex, a write or a linearizable read is answered.
    pub quorum: bool,
    /// Changes before this revision are no longer kept.
    pub oldest: Revision,
    /// Number of reads of items and lists that have arrived.
    pub reads: usize,
    /// The latest that a client has sent.
    pub last_action: Option<Action>,
    last_entry: Vec<Command>,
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
        let mut state = CatalogState {
            store: MemoryStore::new(),
            revision: 0,
            time_ms: 0,
            events: Vec::new(),
            stock_events: Vec::new(),
            lacks_reads: false,
            ignores_lookup: false,
            items_read: 0,
            write_during_read: None,
            hold_reads: false,
            stream: true,
            quorum: true,
            oldest: 0,
            reads: 0,
            last_action: None,
            last_entry: Vec::new(),
        };
        state.reset(Level::NEWEST, items);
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
    pub fn write(&self, action: impl Into<Action>) -> Answer {
        self.with(|state| state.apply(vec![command(action.into())]).remove(0))
    }

    /// Applies the commands that `other` has applied last, as if they came from another front end.
    pub fn repeat_last_entry_of(&self, other: &Self) {
        let commands = other.lock().last_entry.clone();
        self.with(|state| state.apply(commands));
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
        welcome(&mut writer, hello.receiver, 1, Level::NEWEST as u8).await?;
        if hello.purpose == Purpose::Watch {
            return self.send_changes(reader, writer).await;
        }
        let (answers, mut outbox) = mpsc::unbounded_channel::<(u8, Vec<u8>)>();
        tokio::spawn(async move {
            while let Some((kind, payload)) = outbox.recv().await {
                write_frame(&mut writer, kind, &payload).await?;
            }
            io::Result::Ok(())
        });
        while let Some(frame) = reader.next().await? {
            let Envelope { id, body } = decode(&frame.payload)?;
            let (catalog, answers) = (self.clone(), answers.clone());
            tokio::spawn(async move {
                for body in catalog.answer(body).await {
                    let _ = answers.send(encode_response(id, body));
                }
            });
        }
        Ok(())
    }

    async fn answer(&self, request: Request) -> Vec<Response> {
        match request {
            Request::Control(protocol::Request::Status) => {
                vec![protocol::Response::Status(Box::new(self.lock().status())).into()]
            }
            Request::Control(protocol::Request::ReadIndex { .. }) => {
                self.until(|state| state.quorum).await;
                vec![protocol::Response::ReadIndex(self.lock().revision).into()]
            }
            Request::Submit { commands, .. } => {
                self.until(|state| state.quorum).await;
                let answers = self.with(|state| state.apply(commands));
                self.with(CatalogState::answer_webhook_tests);
                vec![Response::Submitted(Submitted { leader: 1, answers })]
            }
            // The Raft group never changes.
            Request::Control(_) => vec![],
            Request::Read { scope, at, wait_ms } => {
                let parts = self.read(scope, at);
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
                    let payload = self.lock().payload_of(&frame);
                    write_frame(&mut writer, WATCH, &payload).await?;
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
                    let batch = decode_batch(&body)?;
                    catalog.until(|state| state.quorum).await;
                    let answers = catalog.with(|state| state.apply(batch.commands));
                    let answers = answers.into_iter().map(|answer| Ok(Placed { leader: 1, answer })).collect();
                    Ok(hyper::Response::new(Full::new(encode_results(answers, &Default::default()).into())))
                }
            });
            tokio::spawn(http1::Builder::new().serve_connection(TokioIo::new(stream), service));
        }
    }
}

/// A command with a new id.
fn command(action: Action) -> Command {
    Command::new(Default::default(), catalog_model::KeyOrigin::Made, 0, action)
}

async fn bind() -> TcpListener {
    TcpListener::bind("127.0.0.1:0").await.unwrap()
}

impl CatalogState {
    /// A new store at revision 5, whose items were loaded at revision 2.
    pub fn reset(&mut self, level: Level, items: Vec<Item>) {
        let row = |item: Item| NewItem::new(Some(item.item_number), item.title, item.topic, item.cost, item.quantity);
        let load = command(Action::LoadItems { items: items.into_iter().map(row).collect() });
        self.store = MemoryStore::at_level(level);
        for commands in [vec![], vec![load], vec![], vec![], vec![]] {
            self.apply(commands);
        }
        self.events.clear();
        self.stock_events.clear();
    }

    /// Ticks once a second, as a leader does, because holds do not age during an outage.
    pub fn pass_seconds(&mut self, seconds: u32) {
        for _ in 0..seconds {
            self.time_ms += 1000;
            self.apply(Vec::new());
        }
    }

    /// Lets the store forget what it remembers only for a day. Keys age by at most a minute with each write, and stay
    /// while they are in the window of recent log entries.
    pub fn pass_days(&mut self, days: u32) {
        for _ in 0..Limits::default().revisions {
            self.apply(Vec::new());
        }
        for _ in 0..days * 24 * 60 {
            self.time_ms += 60_000;
            self.apply(vec![command(Action::LoadItems { items: Vec::new() })]);
        }
    }

    /// Applies one log entry. At time 0, its commands are numbered from 0.
    fn apply(&mut self, commands: Vec<Command>) -> Vec<Answer> {
        for command in commands.iter().filter(|command| !matches!(command.action, Action::ReportWebhook(_))) {
            self.last_action = Some(command.action.clone());
        }
        self.last_entry.clone_from(&commands);
        let applied = self.store.submit(self.time_ms, commands);
        self.revision = self.store.catalogue().applied();
        self.events.extend(applied.event.map(|event| decode::<Event>(&event.encoded).unwrap()));
        self.stock_events.extend(applied.stock);
        let mut answers = applied.answers;
        applied.notes.into_iter().for_each(|(at, notes)| answers[at].outcome.annotate(notes));
        answers
    }

    /// Reports on the test events that were asked for, as a leader whose receivers answer 204.
    fn answer_webhook_tests(&mut self) {
        let Data::Webhooks(webhooks) = self.store.read(&ReadScope::Webhooks) else { unreachable!() };
        for webhook in webhooks {
            let Some((asked, None)) = webhook.test else { continue };
            let mut report =
                WebhookProgress::new(webhook.id, webhook.epoch, webhook.version, webhook.position, webhook.health);
            report.test = Some((asked, Attempt { at_ms: self.time_ms, status: Some(204), error: None }));
            self.apply(vec![command(Action::ReportWebhook(Box::new(report)))]);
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

    fn payload_of(&self, frame: &WatchFrame) -> Vec<u8> {
        let mut payload = encode(frame);
        if let WatchFrame::Events { prev, upto, .. } = *frame {
            let events = self.stock_events.iter().filter(|event| event.revision > prev && event.revision <= upto);
            stock_events::append(&mut payload, &Vec::from_iter(events.cloned()), upto);
        }
        payload
    }

    fn read(&mut self, view: &ReadScope) -> Vec<Response> {
        let mut scope = view.clone();
        if let ReadScope::Items(query) = &mut scope {
            query.lookup.take_if(|_| self.ignores_lookup);
        }
        let data = if self.lacks_reads { Data::UpgradeRequired } else { self.store.read(&scope) };
        if let Data::Items { items, .. } = &data {
            self.items_read += items.len();
        }
        if let Some(action) = self.write_during_read.take() {
            self.apply(vec![command(action)]);
        }
        match data {
            Data::Items { items, more } => in_parts(items, more, self.revision),
            data => vec![Response::Read { revision: self.revision, data, last: true }],
        }
    }

    pub fn status(&self) -> Status {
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
            items: self.store.catalogue().items().len(),
            orders: self.store.catalogue().orders(),
            voters: vec![1],
            learners: vec![],
            durability: "fsync".to_owned(),
            version: String::new(),
        }
    }
}

fn in_parts(mut items: Vec<ItemDetails>, more: bool, revision: Revision) -> Vec<Response> {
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
    let timeout = tokio::time::Instant::now() + Duration::from_secs(20);
    while !ready().await {
        assert!(tokio::time::Instant::now() < timeout, "waited in vain: {what}");
        sleep(Duration::from_millis(5)).await;
    }
}
