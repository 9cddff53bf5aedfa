//! A store that is closed after a restore: its refusal, `--lost`, and `reopen`.

use serde_json::json;

use crate::{
    desk::Desk,
    fake_store::{FakeStore, Reply},
    run,
};

#[test]
fn a_closed_store_is_asked_once() {
    let store = FakeStore::open(1);
    store.reply_with([Reply::Refuse(503, "store-closed", Some("1"))]);
    run(&store, "buy 1 --key k").expect(3).says("add --lost").says("catalogctl reopen");
    assert_eq!(store.state().received.len(), 1);
}

#[test]
fn each_command_that_a_closed_store_refuses_can_be_marked_as_lost() {
    let store = FakeStore::open(1);
    run(&store, "shop --shipments yes").expect(0);
    for (line, query) in [
        ("buy 1 --key o", "lost=true"),
        ("hold 1 --key h", "lost=true"),
        ("buy --hold h --ahead", "ahead=true&lost=true"),
        ("ship o", "lost=true"),
    ] {
        run(&store, &format!("{line} --lost")).expect(0);
        let state = store.state();
        assert_eq!(state.received.iter().rfind(|request| request.key.is_some()).unwrap().query, query, "{line}");
    }
}

#[test]
fn reopening_shows_the_checklist_and_needs_consent() {
    let desk = Desk::with("");
    let store = &desk.store;
    let reopenings =
        || store.state().received.iter().filter(|request| request.body == json!({"closed": false})).count();
    let command = format!("{} reopen", env!("CARGO_BIN_EXE_catalogctl"));
    run(store, "reopen").expect(0).prints("open already");
    store.state().says_closed = true;
    run(store, "reopen").expect(1).says("Enter the lost orders").says("add --yes");
    desk.terminal(&command, &["n"]).expect(1).prints("Enter the lost orders");
    assert_eq!(reopenings(), 0);

    desk.terminal(&command, &["y"]).expect(0).prints("takes orders again");
    run(store, "reopen --yes").expect(0).says("Enter the lost orders").prints("takes orders again");
    assert_eq!(reopenings(), 2);
}
