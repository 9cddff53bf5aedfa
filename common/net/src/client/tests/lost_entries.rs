//! A leader that has lost committed entries.

use super::*;

/// Replica 1 leads, its log ends at the given revision, and it accepts every command.
async fn leading(last_log: Arc<AtomicU64>) -> FakeReplica {
    FakeReplica::start(1, move |request| match request {
        Control(Request::Status) => {
            let (Reply::Answer(mut told), last) = (Reply::status(1, 1, Some(1)), last_log.load(Ordering::SeqCst))
            else {
                unreachable!()
            };
            if let Some(v2::Response::Control(Response::Status(status))) = told.first_mut() {
                (status.role, status.last_log, status.applied) = ("leader".to_owned(), last, last);
            }
            Reply::Answer(told)
        }
        // Answers with revision 7.
        request => submitted(1, &request),
    })
    .await
}

#[tokio::test]
async fn a_leader_that_lost_committed_entries_gets_no_commands() {
    let last_log = Arc::new(AtomicU64::new(7));
    let leader = leading(last_log.clone()).await;
    let catalog = CatalogClient::new(options(&[&leader]));
    catalog.submit_v2(vec![order()], within(20.0)).await.unwrap();
    last_log.store(6, Ordering::SeqCst);
    until(|| !catalog.is_live(1)).await;
    assert!(catalog.why_down(1).unwrap().contains("without revision 7"));
    let refused = catalog.submit_v2(vec![order()], within(0.5)).await.unwrap_err();
    assert!(matches!(&refused, Error::Refused(Refusal::Unavailable(why)) if why.contains("committed")), "{refused:?}");
    last_log.store(7, Ordering::SeqCst);
    until(|| catalog.is_live(1)).await;
    catalog.submit_v2(vec![order()], within(20.0)).await.unwrap();
}
