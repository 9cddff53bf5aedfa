//! An order server that answers, fails or hangs as a test tells it to.

use axum::{
    Router,
    body::Bytes,
    extract::State,
    http::StatusCode,
    response::IntoResponse,
    routing::{get, post},
};

use super::*;

/// What a fake does with a batch.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
#[repr(u8)]
pub enum Mode {
    Answer,
    Hang,
    Fail,
    Refuse,
    Overloaded,
    Unknown,
    /// Answers as a store that is closed after a restore.
    Closed,
    /// Answers as an earlier release, which cannot decode [`later_command`], nor any command of the newest level.
    Earlier,
    /// Like `Earlier`, but has not passed a health check yet.
    EarlierAndStarting,
}

const MODES: [Mode; 9] = [
    Mode::Answer,
    Mode::Hang,
    Mode::Fail,
    Mode::Refuse,
    Mode::Overloaded,
    Mode::Unknown,
    Mode::Closed,
    Mode::Earlier,
    Mode::EarlierAndStarting,
];

#[derive(Debug, Default)]
pub struct Fake {
    mode: AtomicU8,
    batches: Mutex<Vec<Vec<CommandId>>>,
    /// The actions of all batches that it could decode.
    pub actions: Mutex<Vec<Action>>,
}

impl Fake {
    pub async fn start(name: &str, mode: Mode) -> (Arc<Self>, Server) {
        let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
        let server = Server { name: name.to_owned(), address: listener.local_addr().unwrap().to_string() };
        (Self::serve(listener, mode), server)
    }

    pub fn serve(listener: TcpListener, mode: Mode) -> Arc<Self> {
        let fake = Arc::new(Self::default());
        fake.set(mode);
        let app = Router::new().route("/readyz", get(ready)).route(BATCH_PATH, post(batch)).with_state(fake.clone());
        tokio::spawn(async move { axum::serve(listener, app).await });
        fake
    }

    pub fn set(&self, mode: Mode) {
        self.mode.store(mode as u8, Ordering::SeqCst);
    }

    fn mode(&self) -> Mode {
        MODES[usize::from(self.mode.load(Ordering::SeqCst))]
    }

    pub fn batches(&self) -> Vec<Vec<CommandId>> {
        self.batches.lock().unwrap().clone()
    }
}

async fn ready(State(fake): State<Arc<Fake>>) -> StatusCode {
    match fake.mode() {
        Mode::Hang => std::future::pending().await,
        Mode::Refuse | Mode::EarlierAndStarting => StatusCode::SERVICE_UNAVAILABLE,
        _ => StatusCode::OK,
    }
}

async fn batch(State(fake): State<Arc<Fake>>, body: Bytes) -> impl IntoResponse {
    let batch = decode_batch(&body).unwrap();
    let is_later =
        |command: &Command| command.action == later_command().action || command.needed_level() == NEWEST_LEVEL;
    if matches!(fake.mode(), Mode::Earlier | Mode::EarlierAndStarting) && batch.commands.iter().any(is_later) {
        return (StatusCode::BAD_REQUEST, vec![]);
    }
    let ids: Vec<CommandId> = batch.commands.iter().map(|command| command.id).collect();
    fake.batches.lock().unwrap().push(ids);
    fake.actions.lock().unwrap().extend(batch.commands.iter().map(|command| command.action.clone()));
    let answer = |command: Command| match fake.mode() {
        Mode::Overloaded => Err(NotPlaced::Overloaded),
        Mode::Unknown => Err(NotPlaced::Unknown),
        Mode::Closed => Ok(decided(Outcome::Closed(Closed::new()))),
        _ => Ok(placed(&command)),
    };
    match fake.mode() {
        Mode::Hang => std::future::pending().await,
        Mode::Fail => (StatusCode::INTERNAL_SERVER_ERROR, vec![]),
        Mode::Refuse => (StatusCode::SERVICE_UNAVAILABLE, vec![]),
        _ => {
            // Long enough for others to queue up behind.
            tokio::time::sleep(Duration::from_millis(5)).await;
            let answers = batch.commands.into_iter().map(answer).collect();
            (StatusCode::OK, encode_results(answers, &Timing::default()))
        }
    }
}

/// An answer that can be told from that to any other command: it names the command's item.
pub fn placed(command: &Command) -> Placed {
    let item_number = if let Action::Buy(purchase) = &command.action { purchase.lines[0].item_number } else { 0 };
    decided(Outcome::NoSuchItem { item_number })
}

fn decided(outcome: Outcome) -> Placed {
    Placed { leader: 1, answer: Answer { version: Version { revision: 7, n: 0 }, outcome } }
}
