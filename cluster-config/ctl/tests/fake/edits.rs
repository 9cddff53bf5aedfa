//! `change` and `withdraw`: of many items, and what they say about their effects.

use crate::{ctl_with_input, fake_store::FakeStore, run};

#[test]
fn several_items_are_chosen_by_a_file_or_a_list_and_withdrawn_only_with_consent() {
    let store = FakeStore::open(2);
    let file = format!("sku,name,qty\n{}", (1..=40).map(|n| format!("S{n},Thing,1\n")).collect::<String>());
    let with_file = |line: &str, file: &str| ctl_with_input(&store, &line.split(' ').collect::<Vec<_>>(), file);
    with_file("import -", &file).expect(0);
    with_file("change --file - --topic Wrong", "sku:S1\r\n4\r\nsku:none\r\n")
        .expect(0)
        .says("none")
        .prints("changed: 2");
    assert_eq!([3, 4, 5].map(|item| store.state().item(item).topic.to_string()), ["Wrong", "Wrong", "Other"]);
    run(&store, "change 3 4 --sku X").expect(2).says("one item at a time");
    with_file("withdraw --file - --preview", &file).expect(0).prints("would be withdrawn: 40");
    run(&store, "withdraw 3 sku:S2").expect(1).says("--yes");
    with_file("withdraw --file -", &file).expect(1).says("catalogctl undo");
    run(&store, "withdraw 3 sku:S2 --yes").expect(0).prints("withdrawn: 2");
    with_file("withdraw --file - --yes", &file).expect(0).prints("withdrawn: 38");
    assert_eq!(store.state().item_numbers(), [1, 2]);
}

#[test]
fn a_past_opening_time_is_refused_in_every_form() {
    let store = FakeStore::open(1);
    run(&store, "change 1 --opens-at +1d").expect(0);
    for time in ["2020-01-01T10:00+01:00", "2020-01-01T10:00Z", "2020-01-01T10:00", "2020-01-01T10:00Z --key k"] {
        run(&store, &format!("change 1 --opens-at {time}")).expect(2).says("past");
    }
    run(&store, "waiting-list 1").expect(0).prints("scheduled");
}

#[test]
fn places_and_holds_are_counted() {
    let store = FakeStore::open(1);
    run(&store, "hold 1x100 --customer a").expect(0);
    ["b", "c"].iter().for_each(|name| drop(run(&store, &format!("hold 1 --wait --customer {name}")).expect(0)));
    for line in ["limit 1 1", "change 1 --limit 2", "change 1 --on-sale no"] {
        run(&store, line).expect(0).says("waiting-list entries: 2").says("can still be bought: 1");
    }
    run(&store, "limit 1").expect(0).prints("at most 2");
    run(&store, "withdraw 1").expect(0).prints("can still be bought: 1").prints("waiting list ended: 2");
}

#[test]
fn an_untracked_count_gets_a_warning_and_a_stated_zero_is_a_price() {
    let store = FakeStore::open(1);
    run(&store, "change 1 --tracked no --on-sale no --cost 0").expect(0);
    run(&store, "set-stock 1 2 --overwrite").expect(0).says("UNITS --track");
    run(&store, "change 1 --on-sale yes").expect(0);
}

#[test]
fn an_import_counts_the_prices_that_it_changes_and_checks_their_currency() {
    let store = FakeStore::open(3);
    run(&store, "currency JPY").expect(0);
    let export = run(&store, "export").expect(0).out;
    let import = |file: &str| {
        ctl_with_input(&store, &["import", "-", "--existing", "update", "--changed-items", "overwrite"], file)
    };
    run(&store, "set-cost 2 7").expect(0);
    import(&export).expect(0).says("prices that fall: 1");
    import("item_number,price\n1,5\n2,8\n3,9\n").expect(0).says("prices that rise: 2");
    run(&store, "currency EUR --keep-prices").expect(0);
    import(&export).expect(1).says("JPY");
}
