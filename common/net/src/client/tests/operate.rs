//! Operator requests, whatever the replicas answer.

use catalog_model::protocol::SnapshotAsked;

use super::*;

/// What replica `id` answers while the one in `leads` leads.
fn said(id: NodeId, request: &v2::Request, leads: &AtomicU64) -> Reply {
    let leader = leads.load(Ordering::SeqCst);
    match request {
        Control(Request::Status) => Reply::status(id, 1, Some(leader)),
        Control(Request::ReadIndex { .. }) if id == leader => Reply::one(Response::ReadIndex(7)),
        _ => refused(Refusal::NotLeader { leader: Some(leader) }),
    }
}

#[tokio::test]
async fn the_named_replica_is_asked_for_a_snapshot() {
    let one = FakeReplica::start(1, |_| Reply::Silence).await;
    let two = FakeReplica::start(2, |request| match request {
        Control(Request::Snapshot) => Reply::one(Response::SnapshotAsked(SnapshotAsked { snapshot: 3, applied: 9 })),
        _ => Reply::status(2, 1, None),
    })
    .await;
    let three = FakeReplica::start(3, |request| match request {
        Control(Request::Snapshot) => refused(Refusal::Unavailable("its disk is full".to_owned())),
        _ => Reply::Close,
    })
    .await;
    let catalog = CatalogClient::new(options(&[&one, &two, &three]));
    let asked = catalog.snapshot(2, within(20.0)).await.unwrap();
    assert_eq!((asked.applied, asked.is_there()), (9, false));
    for (id, why) in [(1, "does not answer"), (3, "its disk is full"), (4, "replica 4")] {
        let error = catalog.snapshot(id, within(0.3)).await.unwrap_err().to_string();
        assert!(error.contains(why), "{error} does not say {why}");
    }
}

#[tokio::test]
async fn the_leader_hands_over_or_says_why_not() {
    let leads = Arc::new(AtomicU64::new(2));
    let (of_one, of_two) = (leads.clone(), leads.clone());
    let one = FakeReplica::start(1, move |request| said(1, &request, &of_one)).await;
    let two = FakeReplica::start(2, move |request| match request {
        Control(Request::TransferLeader { to: Some(1) }) => {
            of_two.store(1, Ordering::SeqCst);
            Reply::one(Response::Transferred(1))
        }
        Control(Request::TransferLeader { .. }) => Reply::one(Response::NotTransferred("not to that one".to_owned())),
        request => said(2, &request, &of_two),
    })
    .await;
    let catalog = CatalogClient::new(options(&[&one, &two]));
    let stays = catalog.transfer_leader(Some(3), within(20.0)).await;
    assert_eq!(stays, Ok(Err("not to that one".to_owned())));
    assert_eq!(catalog.transfer_leader(Some(1), within(20.0)).await, Ok(Ok(1)));
    assert_eq!(catalog.leader(), Some(1));
}

#[tokio::test]
async fn a_leader_that_hands_over_without_answering_is_asked_only_once() {
    let leads = Arc::new(AtomicU64::new(1));
    let asked = Arc::new(AtomicU64::new(0));
    let replica = |id: NodeId| {
        let (leads, asked) = (leads.clone(), asked.clone());
        move |request: v2::Request| match request {
            Control(Request::TransferLeader { .. }) => {
                asked.fetch_add(1, Ordering::SeqCst);
                leads.store(3 - id, Ordering::SeqCst);
                Reply::Close
            }
            request => said(id, &request, &leads),
        }
    };
    let (one, two) = (FakeReplica::start(1, replica(1)).await, FakeReplica::start(2, replica(2)).await);
    let catalog = CatalogClient::new(options(&[&one, &two]));
    assert_eq!(catalog.transfer_leader(None, within(20.0)).await, Ok(Ok(2)));
    assert_eq!(catalog.transfer_leader(Some(1), within(20.0)).await, Ok(Ok(1)));
    assert_eq!(asked.load(Ordering::SeqCst), 2, "once for each");
}

#[tokio::test]
async fn without_a_leader_a_transfer_is_refused() {
    let one = FakeReplica::start(1, |request| match request {
        Control(Request::TransferLeader { .. }) => panic!("it does not lead"),
        Control(Request::Status) => Reply::status(1, 1, None),
        _ => refused(Refusal::NotLeader { leader: None }),
    })
    .await;
    let catalog = CatalogClient::new(options(&[&one]));
    assert!(matches!(catalog.transfer_leader(None, within(0.5)).await, Err(Error::Refused(_))));
}
