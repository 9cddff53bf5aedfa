//! A catalog of one replica, with the real rules in memory. It announces the previous level, as during an upgrade.

use std::{
    sync::{Arc, Mutex},
    time::Duration,
};

use catalog_model::{
    CommandId, KeyOrigin,
    encoding::decode,
    levels::OLDEST_LIVE_LEVEL,
    protocol::{self, Envelope, ReadAt, Refusal, Status},
    v2::{Action, Command, NewItem, Request, Response, Submitted},
    wire::encode_response,
};
use catalog_net::frame::{accept, welcome, write_frame};
use catalog_rules::MemoryStore;
use tokio::net::{TcpListener, TcpStream};

/// The revision before any order.
pub(super) const START: u64 = 10;

#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(super) enum Mode {
    Answer,
    /// Orders are decided but their answers are lost.
    SilentSubmits,
    /// Orders are decided, and their answers wait for another mode.
    HoldSubmits,
    NoLeader,
    /// The next order loses its connection, and finds a replica with another disk, in this mode.
    ResetAtSubmit(&'static Mode),
    SilentReadIndex,
}

/// A handle on the replica.
#[derive(Debug, Clone)]
pub(super) struct Fake {
    pub(super) address: String,
    state: Arc<Mutex<State>>,
}

#[derive(Debug)]
struct State {
    mode: Mode,
    store: MemoryStore,
    commands: Vec<Command>,
    submits: usize,
    incarnation: u128,
    last_read: Option<ReadAt>,
}

impl Fake {
    /// Three of item 1, ten of item 2, each at a cost of 10.
    pub(super) async fn start() -> Self {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let item =
            |(number, quantity)| NewItem::new(Some(number), format!("Item {number}").into(), "x".into(), 10, quantity);
        let action = Action::LoadItems { items: [(1, 3), (2, 10)].map(item).into() };
        let mut store = MemoryStore::new();
        store.submit(0, vec![Command::new(CommandId::new(), KeyOrigin::Made, 0, action)]);
        while store.catalogue().applied() < START {
            store.submit(0, Vec::new());
        }
        let state =
            State { mode: Mode::Answer, store, commands: Vec::new(), submits: 0, incarnation: 1, last_read: None };
        let fake = Self { address: listener.local_addr().unwrap().to_string(), state: Arc::new(Mutex::new(state)) };
        tokio::spawn({
            let state = fake.state.clone();
            async move {
                while let Ok((stream, _)) = listener.accept().await {
                    tokio::spawn(serve(stream, state.clone()));
                }
            }
        });
        fake
    }

    pub(super) fn set(&self, mode: Mode) {
        self.state.lock().unwrap().mode = mode;
    }

    /// All commands submitted, repeated ones too.
    pub(super) fn commands(&self) -> Vec<Command> {
        self.state.lock().unwrap().commands.clone()
    }

    pub(super) fn last_read(&self) -> Option<ReadAt> {
        self.state.lock().unwrap().last_read
    }

    pub(super) fn submits(&self) -> usize {
        self.state.lock().unwrap().submits
    }

    pub(super) fn stock(&self, item: u64) -> u64 {
        self.state.lock().unwrap().store.catalogue().stock(item).unwrap().available
    }
}

async fn serve(stream: TcpStream, state: Arc<Mutex<State>>) {
    let Ok((hello, mut reader, mut writer)) = accept(stream).await else { return };
    let incarnation = state.lock().unwrap().incarnation;
    if welcome(&mut writer, hello.receiver, incarnation, OLDEST_LIVE_LEVEL).await.is_err() {
        return;
    }
    let writer = Arc::new(tokio::sync::Mutex::new(writer));
    while let Ok(Some(frame)) = reader.next().await {
        let Envelope { id, body } = decode(&frame.payload).unwrap();
        let held = matches!(body, Request::Submit { .. });
        {
            let mut state = state.lock().unwrap();
            if held && let Mode::ResetAtSubmit(next) = state.mode {
                (state.mode, state.incarnation) = (*next, incarnation + 1);
                return;
            }
        }
        let Some(body) = state.lock().unwrap().answer(body) else { continue };
        let (state, writer) = (state.clone(), writer.clone());
        tokio::spawn(async move {
            while held && state.lock().unwrap().mode == Mode::HoldSubmits {
                tokio::time::sleep(Duration::from_millis(5)).await;
            }
            let (kind, payload) = encode_response(id, body);
            // The asker may have gone.
            drop(write_frame(&mut *writer.lock().await, kind, &payload).await);
        });
    }
}

impl State {
    fn answer(&mut self, request: Request) -> Option<Response> {
        let leads = self.mode != Mode::NoLeader;
        match request {
            Request::Control(protocol::Request::Status) => {
                Some(protocol::Response::Status(Box::new(self.status())).into())
            }
            Request::Read { scope, at, .. } => {
                self.last_read = Some(at);
                Some(Response::Read { revision: self.revision(), data: self.store.read(&scope), last: true })
            }
            // Its group never changes.
            Request::Control(control) if !matches!(control, protocol::Request::ReadIndex { .. }) => None,
            _ if !leads => Some(Response::Refused(Refusal::NotLeader { leader: None })),
            Request::Control(_) if self.mode == Mode::SilentReadIndex => None,
            Request::Control(_) => Some(protocol::Response::ReadIndex(self.revision()).into()),
            Request::Submit { commands, .. } => {
                self.submits += 1;
                self.commands.extend(commands.iter().cloned());
                let answers = self.store.submit(0, commands).answers;
                (self.mode != Mode::SilentSubmits).then_some(Response::Submitted(Submitted { leader: 1, answers }))
            }
        }
    }

    fn revision(&self) -> u64 {
        self.store.catalogue().applied()
    }

    fn status(&self) -> Status {
        let leads = self.mode != Mode::NoLeader;
        Status {
            node: "catalog-1".to_owned(),
            id: 1,
            role: if leads { "leader" } else { "candidate" }.to_owned(),
            leader: leads.then_some(1),
            term: 1,
            last_log: self.revision(),
            committed: self.revision(),
            applied: self.revision(),
            snapshot: 0,
            purged: 0,
            state_hash: String::new(),
            items: 2,
            orders: self.store.catalogue().orders(),
            voters: vec![1],
            learners: vec![],
            durability: "fsync".to_owned(),
            version: "0".to_owned(),
        }
    }
}
