//! A store in one process: the real routes over the real catalogue. It fails as a test tells it to.

use std::{
    collections::VecDeque,
    future::ready,
    sync::{Arc, Mutex, MutexGuard, PoisonError},
    thread,
    time::Duration,
};

use axum::{
    body::{Body, Bytes},
    extract::{Request, State},
    http::{Response, StatusCode},
    middleware::{Next, from_fn_with_state},
};
use catalog_model::{
    Buyer, CommandId, GuardedLine, Item, KeyOrigin, NodeId,
    protocol::Refusal,
    v2::{Action, Answer, Command, Data, ItemPatch, ItemQuery, NewItem, OrderQuery, Purchase, ReadScope, Withdrawal},
};
use catalog_rules::{Level, MemoryStore};
use http_api::{
    backend::{Author, Backend, BoxFuture, Decided, LocalEndpoint, Origin, Placed, Read, ReadOptions, request::Call},
    key::Key,
    response::{Handled, Refused},
    routes::{Server, router},
};
use serde_json::{Value, json};
use tokio::time::Instant;

/// How the store handles a request.
#[derive(Debug, Clone)]
pub enum Reply {
    /// It handles and answers it.
    Serve,
    /// It serves all requests up to the next write, which gets the next reply.
    ServeReads,
    /// It handles it, but the answer is lost.
    LoseAnswer,
    /// It handles it, and sends the answer over a link so narrow that it takes six seconds.
    Trickle,
    /// It refuses it: status, problem code, `Retry-After`.
    Refuse(u16, &'static str, Option<&'static str>),
    /// It does nothing and sends this answer: status, body.
    Answer(u16, &'static str),
}

#[derive(Debug, Clone)]
pub struct Received {
    pub path: String,
    pub query: String,
    pub key: Option<String>,
    pub min_revision: Option<String>,
    pub body: Value,
}

#[derive(Debug, Default)]
pub struct StoreState {
    pub received: Vec<Received>,
    /// How the next requests are handled. After those, all are served.
    pub replies: VecDeque<Reply>,
    /// The time of the next log entries.
    pub time_ms: u64,
    /// Whether each request's deadline is over when it arrives.
    pub is_out_of_time: bool,
    /// Whether reads of the shop's settings say that the store is closed.
    pub says_closed: bool,
    /// Whether a `lookup` finds all items, so that a test can compare the results.
    pub ignores_lookup: bool,
    /// The most rows in a page of sales by item. A real store ends a page early if its titles are very long.
    pub sales_page: Option<u32>,
    /// The number of items in all lists that were read.
    pub items_read: usize,
    store: MemoryStore,
    /// Mixed into the ids of commands. After it changes, the catalogue recognizes no earlier key.
    key_epoch: u128,
}

struct Shared(Mutex<StoreState>);

impl Shared {
    fn lock(&self) -> MutexGuard<'_, StoreState> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// The store. It stops when this is dropped.
pub struct FakeStore {
    pub address: String,
    state: Arc<Shared>,
    stop: Option<tokio::sync::oneshot::Sender<()>>,
    thread: Option<thread::JoinHandle<()>>,
}

impl FakeStore {
    /// A store with items 1 to `count`, at revision 10.
    pub fn open(count: u64) -> Self {
        let mut state = StoreState { store: MemoryStore::at_level(Level::NEWEST), ..StoreState::default() };
        state.skip_revisions(9);
        let items = (1..=count).map(|n| new_item(n, &format!("Title {n}"), "t")).collect();
        state.submit(CommandId::new(), KeyOrigin::Made, Action::LoadItems { items });
        let state = Arc::new(Shared(Mutex::new(state)));
        let (sender, address) = std::sync::mpsc::channel();
        let (stop, stopped) = tokio::sync::oneshot::channel();
        let shared = state.clone();
        let thread = thread::spawn(move || {
            let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
            runtime.block_on(async move {
                let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.expect("a port");
                sender.send(listener.local_addr().expect("an address").to_string()).expect("heard");
                let router = router(Server::Frontend).layer(from_fn_with_state(shared, intercept));
                tokio::select! {
                    served = async { axum::serve(listener, router).await } => served.expect("it serves"),
                    _ = stopped => {}
                }
            });
        });
        Self { address: address.recv().expect("an address"), state, stop: Some(stop), thread: Some(thread) }
    }

    pub fn state(&self) -> MutexGuard<'_, StoreState> {
        self.state.lock()
    }

    /// Sets how the next requests are handled.
    pub fn reply_with(&self, replies: impl IntoIterator<Item = Reply>) {
        self.state().replies.extend(replies);
    }

    /// Forgets all keys, as the store does with old ones.
    pub fn forget(&self) {
        self.state().key_epoch += 1;
    }

    /// The keys of all writes, in order.
    pub fn keys(&self) -> Vec<String> {
        self.state().received.iter().filter_map(|request| request.key.clone()).collect()
    }
}

impl Drop for FakeStore {
    fn drop(&mut self) {
        drop(self.stop.take());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

fn new_item(n: u64, title: &str, topic: &str) -> NewItem {
    NewItem::new(Some(n), title.into(), topic.into(), 5, 100)
}

pub fn problem(status: u16, code: &str, more: Value) -> Value {
    let mut body = json!({"type": format!("/problems/{code}"), "title": code, "status": status, "detail": format!("detail of {code}")});
    if let (Value::Object(body), Value::Object(more)) = (&mut body, more) {
        body.extend(more);
    }
    body
}

async fn intercept(State(shared): State<Arc<Shared>>, request: Request, routes: Next) -> Response<Body> {
    let (mut head, body) = request.into_parts();
    let body = axum::body::to_bytes(body, 1 << 20).await.unwrap_or_default();
    head.extensions.insert::<Arc<dyn Backend>>(shared.clone());
    let header = |name: &str| head.headers.get(name)?.to_str().ok().map(str::to_owned);
    let next = shared.lock().receive(Received {
        path: head.uri.path().to_owned(),
        query: head.uri.query().unwrap_or_default().to_owned(),
        key: header("idempotency-key"),
        min_revision: header("x-min-revision"),
        body: serde_json::from_slice(&body).unwrap_or_default(),
    });
    let request = Request::from_parts(head, body.into());
    match next {
        Reply::Serve | Reply::ServeReads => routes.run(request).await,
        Reply::LoseAnswer => {
            routes.run(request).await;
            let cut = futures::stream::once(async { Err::<Bytes, _>(std::io::Error::other("cut")) });
            Response::new(Body::from_stream(cut))
        }
        Reply::Trickle => {
            let (mut head, body) = routes.run(request).await.into_parts();
            let body = axum::body::to_bytes(body, usize::MAX).await.expect("a body");
            head.headers.insert("content-length", body.len().into());
            let parts = (0..60).map(move |at| body.slice(at * body.len() / 60..(at + 1) * body.len() / 60));
            let slowly = futures::StreamExt::then(futures::stream::iter(parts), async |part| {
                tokio::time::sleep(std::time::Duration::from_millis(100)).await;
                Ok::<_, std::io::Error>(part)
            });
            Response::from_parts(head, Body::from_stream(slowly))
        }
        Reply::Refuse(status, code, retry) => {
            let mut answer = reply(status, problem(status, code, json!({})).to_string().into());
            if let Some(retry) = retry {
                answer.headers_mut().insert("retry-after", retry.parse().expect("a header"));
            }
            answer
        }
        Reply::Answer(status, body) => reply(status, body.into()),
    }
}

fn reply(status: u16, body: Body) -> Response<Body> {
    let mut answer = Response::new(body);
    *answer.status_mut() = StatusCode::from_u16(status).expect("a status");
    answer
}

impl Backend for Shared {
    fn server(&self) -> Server {
        Server::Frontend
    }

    fn deadline(&self) -> Instant {
        if self.lock().is_out_of_time {
            return Instant::now();
        }
        Instant::now() + Duration::from_secs(60)
    }

    fn replica_name(&self, _: NodeId) -> &str {
        "catalog-1"
    }

    fn write<'a>(&'a self, action: Action, key: &'a Key, _: Author, _: Instant) -> BoxFuture<'a, Decided> {
        Box::pin(ready(Ok(Placed { leader: 1, answer: self.lock().submit(key.id, key.origin, action) })))
    }

    fn read(&self, mut scope: ReadScope, _: ReadOptions, _: Instant) -> BoxFuture<'_, Result<Read, Refusal>> {
        let mut state = self.lock();
        let origin = Origin { revision: state.store.catalogue().applied(), replica: 1, cache_status: None };
        match &mut scope {
            ReadScope::Items(query) if state.ignores_lookup => query.lookup = None,
            ReadScope::Sales(query) => query.item_limit = query.item_limit.min(state.sales_page.unwrap_or(u32::MAX)),
            _ => {}
        }
        let data = state.store.read(&scope);
        if let Data::Items { items, .. } = &data {
            state.items_read += items.len();
        }
        Box::pin(ready(Ok(Read { data, origin })))
    }

    fn local(self: Arc<Self>, _: LocalEndpoint, _: Call) -> BoxFuture<'static, Handled> {
        Box::pin(ready(Err(Refused::not_found())))
    }
}

impl StoreState {
    fn receive(&mut self, request: Received) -> Reply {
        // Many commands read the currency besides the request that a test is about.
        if request.path == "/v1/shop" && request.key.is_none() {
            return if self.says_closed { Reply::Answer(200, r#"{"closed": true}"#) } else { Reply::Serve };
        }
        if matches!(self.replies.front(), Some(Reply::ServeReads)) {
            let next = if request.key.is_some() {
                self.replies.pop_front().and_then(|_| self.replies.pop_front())
            } else {
                None
            };
            self.received.push(request);
            return next.unwrap_or(Reply::Serve);
        }
        self.received.push(request);
        self.replies.pop_front().unwrap_or(Reply::Serve)
    }

    fn submit(&mut self, id: CommandId, origin: KeyOrigin, action: Action) -> Answer {
        let command = Command::new(CommandId(id.0 ^ self.key_epoch), origin, self.store.catalogue().applied(), action);
        let mut applied = self.store.submit(self.time_ms, vec![command]);
        let mut answer = applied.answers.remove(0);
        if let Some((_, notes)) = applied.notes.pop() {
            answer.outcome.annotate(notes);
        }
        answer
    }

    /// Applies the command of another client.
    #[track_caller]
    fn apply(&mut self, action: Action) {
        let outcome = self.submit(CommandId::new(), KeyOrigin::Made, action).outcome;
        assert!(outcome.took_effect(), "{outcome:?}");
    }

    /// Applies many copies of a command of the token `by`.
    pub fn apply_many(&mut self, count: usize, by: &str, action: &Action) {
        let revision = self.store.catalogue().applied();
        let command =
            |_| Author { name: Some(by.into()), ..Author::default() }.command(&Key::made(), revision, action.clone());
        let applied = self.store.submit(self.time_ms, (0..count).map(command).collect());
        assert!(applied.answers.iter().all(|answer| answer.outcome.took_effect()));
    }

    /// Does the leader's part of erasure by age.
    pub fn erase_aged(&mut self) {
        self.store.erase_aged(self.time_ms);
    }

    pub fn skip_revisions(&mut self, count: u64) {
        for _ in 0..count {
            self.store.submit(self.time_ms, Vec::new());
        }
    }

    /// Somebody buys units of an item.
    pub fn sell(&mut self, item_number: u64, quantity: u64) {
        self.apply(Action::Buy(Purchase::new(
            vec![GuardedLine { item_number, quantity, max_unit_cost: None }],
            Buyer::default(),
        )));
    }

    pub fn add(&mut self, n: u64, title: &str, topic: &str) {
        self.apply(Action::AddItem(new_item(n, title, topic)));
    }

    pub fn rename(&mut self, n: u64, title: &str) {
        let mut patch = ItemPatch::new(n);
        patch.title = Some(title.into());
        self.apply(Action::ChangeItem(patch));
    }

    pub fn withdraw(&mut self, n: u64) {
        self.apply(Action::WithdrawItem(Withdrawal::new(n, None)));
    }

    pub fn item(&self, n: u64) -> Item {
        self.store.catalogue().items().item(n).expect("an item").clone()
    }

    /// The available units, the held units and the limit of an item.
    pub fn stock(&self, n: u64) -> (u64, u64, Option<u64>) {
        let stock = self.store.catalogue().stock(n).expect("an item");
        (stock.available, stock.held, stock.per_customer)
    }

    pub fn item_numbers(&self) -> Vec<u64> {
        let Data::Items { items, .. } = self.store.read(&ReadScope::Items(ItemQuery::default())) else {
            panic!("not items")
        };
        items.iter().map(|details| details.item.item_number).collect()
    }

    pub fn order_count(&self) -> usize {
        let all = ReadScope::Orders(OrderQuery::new(None, u32::MAX, false));
        let Data::Orders { orders, .. } = self.store.read(&all) else { panic!("not orders") };
        orders.len()
    }
}
