//! Replicas whose machines are gone, while connections to them still look open.

use super::*;

/// A new leader refuses requests until a follower has answered it. Meanwhile, the client must not return to the old
/// leader and wait there.
#[tokio::test]
async fn a_silent_replica_is_not_used_while_others_respond() {
    let (is_gone, asked, refusals) = (Arc::new(AtomicBool::new(false)), Arc::new(AtomicU64::new(0)), AtomicU64::new(3));
    let (gone, counted) = (is_gone.clone(), asked.clone());
    let before = FakeReplica::start(1, move |request| match request {
        Control(Request::Status) if !gone.load(Ordering::SeqCst) => Reply::status(1, 1, Some(1)),
        Control(Request::Status) => Reply::Silence,
        _ => {
            counted.fetch_add(1, Ordering::SeqCst);
            Reply::Silence
        }
    })
    .await;
    let gone = is_gone.clone();
    let leader = FakeReplica::start(2, move |request| match request {
        Control(Request::Status) if gone.load(Ordering::SeqCst) => Reply::status(2, 2, Some(2)),
        Control(Request::Status) => Reply::status(2, 1, Some(1)),
        _ if refusals.fetch_update(Ordering::SeqCst, Ordering::SeqCst, |left| left.checked_sub(1)).is_ok() => {
            refused(Refusal::NotLeader { leader: None })
        }
        request => submitted(2, &request),
    })
    .await;
    let other = follower(3, Some(2)).await;
    let catalog = CatalogClient::new(options(&[&leader, &before, &other]));
    until(|| catalog.leader() == Some(1)).await;
    is_gone.store(true, Ordering::SeqCst);
    let links = &catalog.0.shared.links;
    until(|| catalog.leader() == Some(2) && !links.at(1).is_responsive() && links.at(2).is_responsive()).await;
    assert!(links.at(1).opened().is_some(), "its connection stands");
    assert_eq!(catalog.submit_v2(vec![order()], within(20.0)).await.unwrap().leader, 2);
    assert_eq!(asked.load(Ordering::SeqCst), 0);
}
