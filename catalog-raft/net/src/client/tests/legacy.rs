//! New commands at a leader of an earlier release, which is what the fake replica is.

use super::*;

#[tokio::test]
async fn a_new_command_is_refused_alone_by_an_old_leader() {
    let leader = FakeReplica::start(2, |request| match request {
        Request::Status => Reply::status(2, 1, None),
        Request::ReadIndex { .. } => Reply::one(Response::ReadIndex(7)),
        submit => submitted(2, &submit),
    })
    .await;
    let follower = follower(1, Some(2)).await;
    let client = CatalogClient::new(options(&[&follower, &leader]));
    let action = v2::Action::CountStock(v2::StockCount::new(vec![v2::CountRow::new(1, 5)]));
    for are_new in [&[true][..], &[true, false, true, false], &[false, true]] {
        let command = |is_new: &bool| {
            let mut command = v2::Command::from(order());
            if *is_new {
                command.action = action.clone();
            }
            command
        };
        let submitted = client.submit_v2(are_new.iter().map(command).collect(), within(10.0)).await.unwrap();
        let refused =
            submitted.answers.iter().map(|answer| answer.outcome == v2::Outcome::UpgradeRequired { level: 6 });
        assert_eq!((submitted.leader, &refused.collect::<Vec<_>>()[..]), (2, are_new));
    }
    assert_eq!(client.newest_level_of(2, within(10.0)).await, Some(5));
}
