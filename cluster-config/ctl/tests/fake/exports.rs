//! Exports with held units and limits, and the files that they replace.

use std::{
    fs,
    os::unix::fs::{PermissionsExt, symlink},
};

use crate::{counts::arguments, ctl, ctl_with_input, fake_store::FakeStore, run};

const HEADER: &str = "item_number,title,topic,cost,quantity,held,per_customer\n";

#[test]
fn an_export_under_holds_restores_all_units_and_the_limit() {
    let store = FakeStore::open(1001);
    for line in ["set-stock 1001 5 --overwrite", "limit 1001 4", "hold 1001x3 --customer ada --key ada"] {
        run(&store, line).expect(0);
    }
    let csv = run(&store, "export --raw").expect(0).out;
    assert!(csv.starts_with(&format!("{HEADER}1,Title 1,t,5,100,0,\n")) && csv.ends_with(",t,5,2,3,4\n"), "{csv}");
    for line in ["release ada", "limit 1001 none", "limit 1 9"] {
        run(&store, line).expect(0);
    }
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("items.csv");
    fs::write(&file, &csv).expect("a file");
    ctl(&store, &arguments(&file)).expect(0).says("quantity plus held").says("an empty cell removes");
    let empty = FakeStore::open(0);
    ctl_with_input(&empty, &["import", "-"], &csv).expect(0);
    for store in [&store, &empty] {
        assert_eq!([1, 1001].map(|n| store.state().stock(n)), [(100, 0, None), (5, 0, Some(4))]);
    }
    fs::write(&file, "item_number,title,topic,cost,on_hand\n1001,a,t,5,8\n").expect("a file");
    ctl(&store, &arguments(&file)).expect(0);
    assert_eq!(store.state().stock(1001), (8, 0, Some(4)), "a file without the column leaves limits alone");
}

#[test]
fn an_export_has_opening_times() {
    let (store, empty) = (FakeStore::open(22), FakeStore::open(0));
    assert!(!run(&store, "export").expect(0).err.contains("warning"));
    run(&store, "change 2 --opens-at 2999-12-01T18:00Z").expect(0);
    let exported = run(&store, "export").expect(0);
    ctl_with_input(&empty, &["import", "-"], &exported.out).expect(0);
    run(&empty, "buy 1").expect(0);
    run(&empty, "buy 2").expect(1).says("2999-12-0");

    for n in 1..=22 {
        run(&store, &format!("change {n} --opens-at 2999-12-01T18:00Z")).expect(0);
    }
    let folder = tempfile::tempdir().expect("a folder");
    let file = folder.path().join("items.csv");
    let exported = ctl(&store, &["export", file.to_str().expect("UTF-8"), "-o", "json"]).expect(0);
    assert_eq!(exported.out.matches("2999-12-01T18:00").count(), 22);
}

#[test]
fn an_export_replaces_only_item_files_and_keeps_their_mode_and_links() {
    let store = FakeStore::open(1);
    let folder = tempfile::tempdir().expect("a folder");
    let [file, link, hard_link] = ["file", "link", "hard"].map(|name| folder.path().join(name));
    let export = || ctl(&store, &["export", link.to_str().expect("UTF-8")]);
    fs::write(&file, "my notes").expect("a file");
    fs::set_permissions(&file, fs::Permissions::from_mode(0o662)).expect("a mode");
    symlink(&file, &link).expect("a link");
    export().expect(1).says("not an item file");
    assert_eq!(fs::read_to_string(&file).expect("a file"), "my notes");
    fs::write(&file, HEADER).expect("a file");
    export().expect(0).says("was replaced");
    fs::hard_link(&file, &hard_link).expect("a link");
    store.state().sell(1, 1);
    export().expect(0);
    assert!(link.is_symlink() && fs::read_to_string(hard_link).expect("a file").contains(",t,5,99,"));
    assert_eq!(file.metadata().expect("a file").permissions().mode() & 0o777, 0o662);
}

#[test]
fn an_export_is_guarded_unless_a_program_asks_for_the_raw_file() {
    let store = FakeStore::open(0);
    store.state().add(1, "Cup;=2+2;blue", "=t");
    let raw = run(&store, "export --raw").expect(0).prints("quantity\n1,\"Cup;=2+2;blue\",=t,").out;
    let guarded = run(&store, "export").expect(0).prints(",formula_guard\n1,\"Cup;'=2+2;blue\",\"'=t\",").out;
    let copy = FakeStore::open(0);
    crate::ctl_with_input(&copy, &["import", "-"], &guarded).expect(0);
    assert_eq!(run(&copy, "export --raw").expect(0).out, raw);
}

#[test]
fn a_plain_export_does_not_undo_a_colleagues_edit() {
    let store = FakeStore::open(2);
    let csv = run(&store, "export").expect(0).out;
    run(&store, "change 2 --title Renamed").expect(0);
    ctl_with_input(&store, &["import", "-", "--existing", "update"], &csv).expect(1).says("changed since the export");
    run(&store, "show 2").expect(0).prints("Renamed");
}
