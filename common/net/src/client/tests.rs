//! The client against fake replicas: it finds the leader, and never reports a command as refused that may have taken
//! effect.

use std::sync::{
    Mutex,
    atomic::{AtomicBool, AtomicU64},
};

use catalog_model::{
    Buyer, CommandId, Item, KeyOrigin, Line, Version,
    v2::{
        Action, Answer, Command, ItemDetails, Outcome, Purchase,
        Request::{Control, Read, Submit},
        Submitted,
    },
};
use tokio::task::JoinSet;

use super::{
    fake::{FakeReplica, Reply, options, options_at},
    *,
};

mod gone;
mod lost_entries;
mod members;
mod narrow;
mod operate;
mod reads;
mod slow;

fn within(seconds: f64) -> Instant {
    Instant::now() + Duration::from_secs_f64(seconds)
}

fn order() -> Command {
    let lines = vec![Line { item_number: 1, quantity: 1 }.into()];
    Command::new(CommandId::new(), KeyOrigin::Made, 0, Action::Buy(Purchase::new(lines, Buyer::default())))
}

fn submitted(leader: NodeId, request: &v2::Request) -> Reply {
    let Submit { commands, .. } = request else { panic!("{request:?}") };
    let answer = Answer { version: Version { revision: 7, n: 0 }, outcome: Outcome::Released };
    Reply::one(v2::Response::Submitted(Submitted { leader, answers: vec![answer; commands.len()] }))
}

fn refused(refusal: Refusal) -> Reply {
    Reply::one(Response::Refused(refusal))
}

fn item(item_number: u64) -> ItemDetails {
    let version = Version { revision: 1, n: 0 };
    ItemDetails::new(Item { item_number, title: "t".into(), topic: "o".into(), cost: 1, quantity: 1, version })
}

fn items(from: u64, to: u64, last: bool) -> v2::Response {
    let data = Data::Items { items: (from..to).map(item).collect(), more: last };
    v2::Response::Read { revision: 5, data, last }
}

/// A follower that names `leader`.
async fn follower(id: NodeId, leader: Option<NodeId>) -> FakeReplica {
    FakeReplica::start(id, move |request| match request {
        Control(Request::Status) => Reply::status(id, 1, None),
        _ => refused(Refusal::NotLeader { leader }),
    })
    .await
}

/// Replica 1, which answers every request with its status, and a count of its requests.
async fn counting() -> (FakeReplica, Arc<AtomicU64>) {
    let asked = Arc::new(AtomicU64::new(0));
    let counted = asked.clone();
    let replica = FakeReplica::start(1, move |_| {
        counted.fetch_add(1, Ordering::SeqCst);
        Reply::status(1, 1, None)
    })
    .await;
    (replica, asked)
}

async fn until(mut condition: impl FnMut() -> bool) {
    let deadline = within(20.0);
    while !condition() {
        assert!(Instant::now() < deadline, "waited for too long");
        tokio::time::sleep(Duration::from_millis(2)).await;
    }
}

/// An address where nobody listens. The socket keeps other tests from taking its port.
fn nowhere() -> (tokio::net::TcpSocket, std::net::SocketAddr) {
    let socket = tokio::net::TcpSocket::new_v4().unwrap();
    socket.bind(([127, 0, 0, 1], 0).into()).unwrap();
    let address = socket.local_addr().unwrap();
    (socket, address)
}

#[tokio::test]
async fn a_redirect_is_followed_and_remembered() {
    let asked = Arc::new(AtomicU64::new(0));
    let counted = asked.clone();
    let one = FakeReplica::start(1, move |request| match request {
        Control(Request::Status) => Reply::status(1, 1, None),
        _ => {
            counted.fetch_add(1, Ordering::SeqCst);
            refused(Refusal::NotLeader { leader: Some(2) })
        }
    })
    .await;
    let two = FakeReplica::start(2, |request| match request {
        Control(Request::Status) => Reply::status(2, 1, Some(2)),
        Control(Request::ReadIndex { .. }) => Reply::one(Response::ReadIndex(9)),
        request => submitted(2, &request),
    })
    .await;
    let catalog = CatalogClient::new(options(&[&one, &two]));
    for _ in 0..5 {
        let done = catalog.submit_v2(vec![order(), order()], within(20.0)).await.unwrap();
        assert_eq!((done.leader, done.answers.len()), (2, 2));
    }
    assert!(asked.load(Ordering::SeqCst) <= 1, "the leader is remembered");
    assert_eq!(catalog.leader(), Some(2));
    assert_eq!(catalog.read_index(within(20.0)).await, Ok(9));
    assert!(catalog.submit_v2(vec![], within(20.0)).await.is_err());
}

#[tokio::test]
async fn a_lost_answer_is_retried_under_the_same_ids() {
    let seen = Arc::new(Mutex::new(Vec::new()));
    let tries = seen.clone();
    let leader = FakeReplica::start(1, move |request| {
        let Submit { commands, .. } = &request else { return Reply::status(1, 1, Some(1)) };
        let mut seen = tries.lock().unwrap();
        seen.push(commands[0].id);
        match seen.len() {
            1 => Reply::Close,
            2 => refused(Refusal::Unknown),
            3 => refused(Refusal::Overloaded),
            _ => submitted(1, &request),
        }
    })
    .await;
    let catalog = CatalogClient::new(options(&[&leader]));
    let command = order();
    let id = command.id;
    catalog.submit_v2(vec![command], within(20.0)).await.unwrap();
    assert_eq!(*seen.lock().unwrap(), [id; 4]);
}

#[tokio::test]
async fn overload_is_reported_at_once_unless_an_attempt_is_in_doubt() {
    let closed = Arc::new(AtomicBool::new(true));
    let once = closed.clone();
    let leader = FakeReplica::start(1, move |request| match request {
        Control(Request::Status) => Reply::status(1, 1, Some(1)),
        _ if !once.swap(true, Ordering::SeqCst) => Reply::Close,
        _ => refused(Refusal::Overloaded),
    })
    .await;
    let catalog = CatalogClient::new(options(&[&leader]));
    let overloaded = Err(Error::Refused(Refusal::Overloaded));
    assert_eq!(catalog.submit_v2(vec![order()], within(20.0)).await, overloaded);
    closed.store(false, Ordering::SeqCst);
    assert_eq!(catalog.submit_v2(vec![order()], within(0.3)).await, Err(Error::Unknown));
}

#[tokio::test]
async fn unreachable_leaders_mean_refused_and_silent_ones_unknown() {
    let [(_one, first), (_two, second)] = [nowhere(), nowhere()];
    let catalog = CatalogClient::new(options_at([(1, first), (2, second)]));
    let began = Instant::now();
    let error = catalog.submit_v2(vec![order()], within(0.3)).await.unwrap_err();
    assert!(matches!(&error, Error::Refused(Refusal::Unavailable(why)) if why.contains("catalog-")), "{error:?}");
    assert!(began.elapsed() >= Duration::from_millis(300), "it went on trying");
    assert!(!catalog.is_live(1));

    let silent = FakeReplica::start(1, |_| Reply::Silence).await;
    let catalog = CatalogClient::new(options(&[&silent]));
    assert_eq!(catalog.submit_v2(vec![order()], within(0.3)).await, Err(Error::Unknown));
    assert!(matches!(catalog.read_index(within(0.3)).await, Err(Error::Refused(Refusal::Unavailable(_)))));

    let unsure = FakeReplica::start(1, |_| refused(Refusal::Unknown)).await;
    let catalog = CatalogClient::new(options(&[&unsure]));
    assert_eq!(catalog.submit_v2(vec![order()], within(0.2)).await, Err(Error::Unknown));

    let (one, two) = (follower(1, None).await, follower(2, Some(1)).await);
    let catalog = CatalogClient::new(options(&[&one, &two]));
    let error = catalog.submit_v2(vec![order()], within(0.2)).await;
    assert_eq!(error, Err(Error::Refused(Refusal::Unavailable("no leader was found".into()))));
}

#[tokio::test]
async fn no_attempt_starts_just_before_the_deadline() {
    let waits = Arc::new(Mutex::new(Vec::new()));
    let seen = waits.clone();
    let replica = FakeReplica::start(1, move |request| {
        let Submit { wait_ms, .. } = request else { return Reply::status(1, 1, None) };
        seen.lock().unwrap().push(wait_ms);
        refused(Refusal::NotLeader { leader: None })
    })
    .await;
    CatalogClient::new(options(&[&replica])).submit_v2(vec![order()], within(2.0)).await.unwrap_err();
    let waits = waits.lock().unwrap();
    assert!(waits.len() > 1 && waits.iter().all(|wait| *wait >= 50), "{waits:?}");
}

#[tokio::test]
async fn a_silent_leader_is_left_for_the_next_one() {
    // It leads in term 1 and then stops answering.
    let stopped = FakeReplica::start(1, |_| Reply::Silence).await;
    let elected = Arc::new(AtomicBool::new(false));
    let now = elected.clone();
    let next = FakeReplica::start(2, move |request| match (request, now.load(Ordering::SeqCst)) {
        (Control(Request::Status), false) => Reply::status(2, 1, Some(1)),
        (Control(Request::Status), true) => Reply::status(2, 2, Some(2)),
        (_, false) => refused(Refusal::NotLeader { leader: Some(1) }),
        (request, true) => submitted(2, &request),
    })
    .await;
    let catalog = CatalogClient::new(options(&[&stopped, &next]));
    until(|| catalog.leader() == Some(1)).await;
    let under_way = tokio::spawn({
        let catalog = catalog.clone();
        async move { catalog.submit_v2(vec![order()], within(20.0)).await }
    });
    tokio::time::sleep(Duration::from_millis(100)).await;
    elected.store(true, Ordering::SeqCst);
    assert_eq!(under_way.await.unwrap().unwrap().leader, 2);
    until(|| !catalog.is_live(1)).await;
}

#[tokio::test]
async fn a_replica_that_never_sends_a_handshake_does_not_use_up_the_deadline() {
    let mute = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let leader = FakeReplica::start(2, |request| match request {
        Control(Request::Status) => Reply::status(2, 1, Some(2)),
        Read { .. } => Reply::one(items(0, 1, true)),
        request => submitted(2, &request),
    })
    .await;
    let catalog = CatalogClient::new(options_at([(1, mute.local_addr().unwrap()), (2, leader.address)]));
    for _ in 0..4 {
        catalog.submit_v2(vec![order()], within(3.0)).await.unwrap();
        catalog.read_v2(None, &ReadScope::Item(1), ReadAt::Local, within(3.0)).await.unwrap();
    }
}

#[tokio::test]
async fn liveness_follows_a_replica_that_stops_and_restarts() {
    let on_request = |_| Reply::status(1, 3, Some(1));
    let replica = FakeReplica::start(1, on_request).await;
    let address = replica.address;
    let catalog = CatalogClient::new(options(&[&replica]));
    until(|| catalog.is_live(1)).await;
    until(|| catalog.leader() == Some(1)).await;
    assert_eq!(catalog.last_status(1).unwrap().term, 3);
    assert_eq!(catalog.status(1, within(20.0)).await.unwrap().node, "catalog-1");
    drop(replica);
    until(|| !catalog.is_live(1)).await;
    let _back = FakeReplica::start_at(1, address, on_request).await;
    until(|| catalog.is_live(1)).await;
    assert_eq!((catalog.name_of(1), catalog.name_of(2), catalog.is_live(2)), ("catalog-1", "", false));
}

#[tokio::test]
async fn closing_a_connection_ends_its_requests_and_it_is_reopened() {
    let replica = FakeReplica::start(1, |request| match request {
        Control(Request::Status) => Reply::status(1, 1, None),
        _ => Reply::Silence,
    })
    .await;
    let catalog = CatalogClient::new(options(&[&replica]));
    let link = catalog.0.shared.links.at(0);
    let connection = link.open().await.unwrap();
    let mut pending = connection.send(&Control(Request::ReadIndex { wait_ms: 1 })).unwrap();
    connection.close();
    assert_eq!(pending.answer().await, None);
    assert!(connection.send(&Control(Request::Status)).is_err());
    until(|| link.opened().is_some_and(|anew| !Arc::ptr_eq(&anew, &connection))).await;
    until(|| catalog.is_live(1)).await;
}

#[tokio::test]
async fn a_replica_of_another_cluster_or_id_is_down() {
    let replica = FakeReplica::start(1, |_| Reply::status(1, 1, None)).await;
    let other = options_at([(2, replica.address)]);
    let catalog = CatalogClient::new(other);
    assert!(catalog.status(2, within(20.0)).await.is_err());
    assert!(!catalog.is_live(2));
}

#[tokio::test]
async fn background_tasks_end_with_the_last_clone() {
    let (replica, asked) = counting().await;
    let catalog = CatalogClient::new(options(&[&replica]));
    until(|| asked.load(Ordering::SeqCst) > 0).await;
    let shared = Arc::downgrade(&catalog.0.shared);
    let link = Arc::downgrade(catalog.0.shared.links.at(0));
    drop(catalog);
    until(|| shared.upgrade().is_none() && link.upgrade().is_none()).await;
}
