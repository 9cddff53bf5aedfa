//! The client against order servers that misbehave.

use std::{
    net::SocketAddr,
    sync::{
        Arc, Mutex,
        atomic::{AtomicU8, Ordering},
    },
    time::Duration,
};

use catalog_model::{
    Buyer, CommandId, KeyOrigin, Line, MAX_LINES, Version,
    levels::NEWEST_LEVEL,
    v2::{Action, Answer, Cancellation, Closed, Command, HoldRelease, Outcome, Purchase, Return},
};
use catalog_net::timing::Timing;
use tokio::{
    net::{TcpListener, TcpSocket},
    time::Instant,
};

use self::fake::{Fake, Mode, placed};
use super::{
    v2::{Placed, decode_batch, encode_results, parts_by_lines},
    *,
};

mod closed;
mod fake;
mod hints;

fn command(action: Action) -> Command {
    Command::new(CommandId::new(), KeyOrigin::Made, 1, action)
}

fn order_of_lines(item_number: u64, lines: usize) -> Command {
    command(Action::Buy(Purchase::new(vec![Line { item_number, quantity: 1 }.into(); lines], Buyer::default())))
}

fn order(item_number: u64) -> Command {
    order_of_lines(item_number, 1)
}

/// Stands for a command that an earlier release lacks. It needs level 10, more than any other command of these tests.
fn later_command() -> Command {
    command(Action::ReleaseHolds(HoldRelease::new("till".into())))
}

fn client(servers: &[&Server]) -> Orders {
    Orders::new("test".to_owned(), servers.iter().map(|&server| server.clone()).collect(), 10_000)
}

fn within(ms: u64) -> Instant {
    Instant::now() + Duration::from_millis(ms)
}

async fn until(what: &str, condition: impl Fn() -> bool) {
    let deadline = within(20_000);
    while !condition() {
        assert!(Instant::now() < deadline, "never happened: {what}");
        tokio::time::sleep(Duration::from_millis(5)).await;
    }
}

fn live(orders: &Orders) -> Vec<bool> {
    orders.servers().into_iter().map(|(_, live)| live).collect()
}

/// A server that refuses connections. The socket keeps other tests from taking its port.
fn dead(name: &str) -> (TcpSocket, Server) {
    let socket = TcpSocket::new_v4().unwrap();
    socket.bind(SocketAddr::from(([127, 0, 0, 1], 0))).unwrap();
    let server = Server { name: name.to_owned(), address: socket.local_addr().unwrap().to_string() };
    (socket, server)
}

#[tokio::test]
async fn a_server_that_waits_is_told_from_one_that_is_gone() {
    let (_waits, waiting) = Fake::start("order-1", Mode::Refuse).await;
    let (_ready, ready) = Fake::start("order-2", Mode::Answer).await;
    let (_reserved, gone) = dead("order-3");
    let orders = client(&[&waiting, &ready, &gone]);
    let seen = || -> Vec<_> {
        orders.health().into_iter().map(|(_, trouble)| trouble.map(|trouble| (trouble.answers, trouble.why))).collect()
    };
    until(
        "all were asked",
        || matches!(&seen()[..], [Some((true, why)), None, Some((false, _))] if why.contains("503")),
    )
    .await;
}

#[tokio::test]
async fn buys_one_after_another_alternate_between_the_servers() {
    let (one, server_1) = Fake::start("order-1", Mode::Answer).await;
    let (two, server_2) = Fake::start("order-2", Mode::Answer).await;
    let orders = client(&[&server_1, &server_2]);
    until("both are live", || live(&orders) == [true, true]).await;
    for n in 1..=10 {
        let command = order(n);
        assert_eq!(orders.place_v2(command.clone(), within(10_000)).await, Ok(placed(&command)));
    }
    assert_eq!((one.batches().len(), two.batches().len()), (5, 5));
}

#[tokio::test]
async fn buys_at_once_share_batches_and_each_gets_its_own_answer() {
    let (one, server_1) = Fake::start("order-1", Mode::Answer).await;
    let orders = client(&[&server_1]);
    let placing = (1..=3000).map(|n| {
        let (orders, command) = (orders.clone(), order(n));
        tokio::spawn(
            async move { assert_eq!(orders.place_v2(command.clone(), within(20_000)).await, Ok(placed(&command))) },
        )
    });
    for place in placing.collect::<Vec<_>>() {
        place.await.unwrap();
    }
    let batches = one.batches();
    assert_eq!(batches.iter().map(Vec::len).sum::<usize>(), 3000);
    assert!(batches.len() < 300, "{} batches", batches.len());
}

#[tokio::test]
async fn a_dead_server_is_masked_and_returns_to_the_rotation() {
    let (one, server_1) = Fake::start("order-1", Mode::Answer).await;
    let (socket, server_2) = dead("order-2");
    let orders = client(&[&server_1, &server_2]);
    for n in 1..=10 {
        assert!(orders.place_v2(order(n), within(10_000)).await.is_ok());
    }
    assert_eq!(one.batches().len(), 10);
    until("the dead one is seen", || live(&orders) == [true, false]).await;

    let two = Fake::serve(socket.listen(1024).unwrap(), Mode::Answer);
    until("it is back", || live(&orders) == [true, true]).await;
    for n in 1..=10 {
        assert!(orders.place_v2(order(n), within(10_000)).await.is_ok());
    }
    assert_eq!(two.batches().len(), 5);
}

#[tokio::test]
async fn a_silent_server_does_not_swallow_the_deadline_and_the_id_stays() {
    let (one, server_1) = Fake::start("order-1", Mode::Answer).await;
    let (two, server_2) = Fake::start("order-2", Mode::Answer).await;
    let orders = client(&[&server_1, &server_2]);
    until("both are live", || live(&orders) == [true, true]).await;
    one.set(Mode::Hang);
    let (a, b) = (order(1), order(2));
    for command in [a.clone(), b.clone()] {
        assert_eq!(orders.place_v2(command.clone(), within(20_000)).await, Ok(placed(&command)));
    }
    // One of the two went to the silent server first.
    let silent = one.batches().concat();
    assert_eq!(silent.len(), 1);
    assert_eq!(two.batches().concat(), [a.id, b.id]);
    until("the silent one is left out", || live(&orders) == [false, true]).await;
}

#[tokio::test]
async fn a_lost_answer_is_asked_for_again_elsewhere() {
    for mode in [Mode::Fail, Mode::Refuse] {
        let (one, server_1) = Fake::start("order-1", mode).await;
        let (two, server_2) = Fake::start("order-2", mode).await;
        let orders = client(&[&server_1, &server_2]);
        let command = order(1);
        let place = tokio::spawn({
            let (orders, command) = (orders.clone(), command.clone());
            async move { orders.place_v2(command, within(20_000)).await }
        });
        until("both were tried", || !one.batches().is_empty() && !two.batches().is_empty()).await;
        two.set(Mode::Answer);
        assert_eq!(place.await.unwrap(), Ok(placed(&command)));
        let all = [one.batches().concat(), two.batches().concat()].concat();
        assert!(all.iter().all(|id| *id == command.id));
    }
}

#[tokio::test]
async fn what_may_have_been_placed_is_unknown_and_what_was_not_is_unavailable() {
    let (_, fails) = Fake::start("order-1", Mode::Fail).await;
    let (_, hangs) = Fake::start("order-1", Mode::Hang).await;
    let (_, unknown) = Fake::start("order-1", Mode::Unknown).await;
    for server in [&fails, &hangs, &unknown] {
        assert_eq!(client(&[server]).place_v2(order(1), within(400)).await, Err(NotPlaced::Unknown));
    }
    let (_reserved, nobody) = dead("order-9");
    let (_, refuses) = Fake::start("order-2", Mode::Refuse).await;
    for servers in [&[][..], &[&nobody], &[&refuses], &[&nobody, &refuses]] {
        let result = client(servers).place_v2(order(1), within(400)).await;
        assert!(matches!(result, Err(NotPlaced::Unavailable(_))), "{result:?}");
    }
    // One try that may have had an effect is enough.
    assert_eq!(client(&[&refuses, &fails]).place_v2(order(1), within(400)).await, Err(NotPlaced::Unknown));
    assert_eq!(client(&[&fails, &nobody]).place_v2(order(1), within(400)).await, Err(NotPlaced::Unknown));
}

#[tokio::test]
async fn a_broken_connection_leaves_the_outcome_unknown() {
    let listener = TcpListener::bind("127.0.0.1:0").await.unwrap();
    let server = Server { name: "order-1".to_owned(), address: listener.local_addr().unwrap().to_string() };
    tokio::spawn(async move {
        while let Ok((stream, _)) = listener.accept().await {
            stream.readable().await.unwrap();
        }
    });
    assert_eq!(client(&[&server]).place_v2(order(1), within(400)).await, Err(NotPlaced::Unknown));
}

#[tokio::test]
async fn overload_is_said_at_once_but_only_when_no_server_has_room() {
    let (one, server_1) = Fake::start("order-1", Mode::Overloaded).await;
    let (two, server_2) = Fake::start("order-2", Mode::Overloaded).await;
    let orders = client(&[&server_1, &server_2]);
    until("both are live", || live(&orders) == [true, true]).await;
    // A client that waited for this deadline would never finish the test.
    assert_eq!(orders.place_v2(order(1), within(3_600_000)).await, Err(NotPlaced::Overloaded));
    assert_eq!((one.batches().len(), two.batches().len()), (1, 1));
    two.set(Mode::Answer);
    for n in 1..=4 {
        assert!(orders.place_v2(order(n), within(10_000)).await.is_ok());
    }
}

#[tokio::test]
async fn a_full_queue_refuses_and_a_closed_client_finishes_what_it_has() {
    let (one, server_1) = Fake::start("order-1", Mode::Hang).await;
    let orders = Orders::new("test".to_owned(), vec![server_1], 1);
    let place = |deadline| {
        let orders = orders.clone();
        tokio::spawn(async move { orders.place_v2(order(1), deadline).await })
    };
    let under_way = place(within(3000));
    until("it is under way", || one.batches().concat().len() == 1).await;
    let queued = place(within(1000));
    until("one waits", || orders.queued() == 1).await;
    assert_eq!(orders.place_v2(order(1), within(60_000)).await, Err(NotPlaced::Overloaded));
    tokio::join!(orders.close(), async {
        assert_eq!(under_way.await.unwrap(), Err(NotPlaced::Unknown));
        assert!(matches!(queued.await.unwrap(), Err(NotPlaced::Unavailable(_))));
    });
    assert!(matches!(orders.place_v2(order(1), within(60_000)).await, Err(NotPlaced::Unavailable(_))));
}

#[test]
fn a_batch_is_cut_by_lines_and_never_within_an_order() {
    let commands: Vec<Command> = (0..400).map(|i| order_of_lines(1, 1 + i % 100)).collect();
    let parts = parts_by_lines(commands.clone(), |command| command);
    let lines = |command: &Command| match &command.action {
        Action::Buy(purchase) => purchase.lines.len(),
        _ => 0,
    };
    assert!(parts.iter().all(|part| part.iter().map(lines).sum::<usize>() <= MAX_BATCH_LINES));
    assert_eq!(parts.len(), 2);
    assert_eq!(parts.concat(), commands);
    assert!(parts_by_lines(Vec::new(), |command| command).is_empty());
}

#[test]
fn answers_with_unknown_lines_count_as_if_they_had_the_most() {
    let parts = |action: Action| parts_by_lines(vec![command(action); MAX_BATCH], |command| command).len();
    let hold = CommandId(7);
    assert_eq!(parts(Action::ReleaseHold { hold }), 1);
    let most = MAX_BATCH.div_ceil(MAX_BATCH_LINES * 3 / 4 / MAX_LINES);
    for action in [
        Action::BuyHold { hold },
        Action::ExtendHold { hold, seconds: 1 },
        Action::Cancel(Cancellation::new(hold)),
        Action::Return(Return::new(hold, vec![Line { item_number: 1, quantity: 1 }], true)),
    ] {
        assert_eq!(parts(action), most);
    }
}

#[tokio::test]
async fn a_new_command_goes_to_a_new_server_or_is_refused_alone() {
    let served = |item_number| Outcome::NoSuchItem { item_number };
    for (second, expected) in [(Mode::Earlier, Outcome::UpgradeRequired { level: 10 }), (Mode::Answer, served(0))] {
        let ((_, one), (_, two)) = (Fake::start("order-1", Mode::Earlier).await, Fake::start("order-2", second).await);
        let orders = client(&[&one, &two]);
        until("both are live", || live(&orders) == [true, true]).await;
        for _ in 0..4 {
            let results = orders.place_all_v2(vec![order(1), later_command(), order(2)], within(10_000)).await;
            let outcomes: Vec<_> = results.into_iter().map(|result| result.unwrap().answer.outcome).collect();
            assert_eq!(outcomes, [served(1), expected.clone(), served(2)]);
        }
    }
}

#[tokio::test]
async fn an_earlier_release_that_has_just_started_gets_the_commands_that_it_knows() {
    let mut cancellation = Cancellation::new(CommandId(1));
    cancellation.unless_bought = true;
    let commands = vec![command(Action::Cancel(cancellation)), later_command()];
    let (_, server) = Fake::start("order-1", Mode::EarlierAndStarting).await;
    let results = client(&[&server]).place_all_v2(commands, within(10_000)).await;
    let outcomes: Vec<_> = results.into_iter().map(|result| result.unwrap().answer.outcome).collect();
    assert_eq!(outcomes, [Outcome::NoSuchItem { item_number: 0 }, Outcome::UpgradeRequired { level: 10 }]);
}
