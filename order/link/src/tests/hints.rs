//! Commands with hints, while order servers of the previous release run.

use super::*;

fn a_return(has_hint: bool) -> Action {
    let mut units = Return::new(CommandId(1), Vec::new(), true);
    units.shipped = has_hint;
    Action::Return(units)
}

async fn place_with_hint(orders: &Orders) {
    let placed = orders.place_v2(command(a_return(true)), within(10_000)).await.unwrap();
    assert_eq!(placed.answer.outcome, Outcome::NoSuchItem { item_number: 0 }, "a server has answered");
}

#[tokio::test]
async fn a_command_keeps_its_hints_if_any_live_server_can_pass_them_on() {
    let (old, one) = Fake::start("order-1", Mode::Earlier).await;
    let (new, two) = Fake::start("order-2", Mode::Answer).await;
    let orders = client(&[&one, &two]);
    until("both are live", || live(&orders) == [true, true]).await;
    for _ in 0..4 {
        place_with_hint(&orders).await;
    }
    assert_eq!(*old.actions.lock().unwrap(), []);
    assert_eq!(*new.actions.lock().unwrap(), vec![a_return(true); 4]);
}

#[tokio::test]
async fn a_command_loses_its_hints_only_while_all_servers_are_old() {
    let (fake, server) = Fake::start("order-1", Mode::Earlier).await;
    let orders = client(&[&server]);
    place_with_hint(&orders).await;
    assert_eq!(*fake.actions.lock().unwrap(), [a_return(false)]);

    fake.set(Mode::Answer);
    let deadline = within(20_000);
    while fake.actions.lock().unwrap().last() != Some(&a_return(true)) {
        assert!(Instant::now() < deadline, "the upgraded server never gets the hint");
        place_with_hint(&orders).await;
    }
}
