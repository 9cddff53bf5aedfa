//! Tests what `apply` and `pull` do with tokens that were missed, deleted by hand, or removed by 1.3.0.

use std::fs;

use server_kit::security::token_file;

use super::world::{ALL, Folder, Store};

/// A store with the tokens `shop` and `till`, its folder, and the hash of `till`.
fn installed() -> (Store, Folder, String) {
    let store = Store::default();
    let mut folder = Folder::default();
    folder.add("shop");
    let till = folder.add("till").unwrap();
    store.apply(&mut folder, &ALL).unwrap();
    (store, folder, till)
}

#[test]
fn a_pull_keeps_a_token_that_a_machine_has_missed() {
    let (store, mut first, _) = installed();
    let mut second = first.copy();
    let packer = first.add("packer").unwrap();
    store.apply(&mut first, &[0, 1]).unwrap();
    store.pull(&mut second, &ALL);
    second.add("clerk");
    store.apply(&mut second, &ALL).unwrap();
    assert_eq!(store.accepting(&packer), 3);
}

#[test]
fn a_table_deleted_in_the_folder_is_refused_with_a_command_that_removes_it() {
    let (store, mut folder, till) = installed();
    folder.delete_table(&till);
    let refusal = store.apply(&mut folder, &ALL).unwrap_err().to_string();
    assert!(refusal.contains("STILL ACCEPTS"), "{refusal}");
    assert_eq!(store.accepting(&till), 3);
    token_file::remove(&folder.file(), refusal.split_once("till: catalogctl token remove ").unwrap().1).unwrap();
    store.apply(&mut folder, &ALL).unwrap();
    assert_eq!(store.accepting(&till), 0);
}

#[test]
fn a_table_deleted_on_a_machine_returns_only_if_the_operator_says_so() {
    for is_of_1_2_0 in [false, true] {
        let (store, mut folder, till) = installed();
        let machine = &store.machines[1];
        let mut record = machine.record().unwrap();
        record.tokens.take_if(|_| is_of_1_2_0);
        record.write(machine.path()).unwrap();
        machine.delete_table(&till);
        store.pull(&mut folder, &ALL);
        assert!(store.apply(&mut folder, &ALL).unwrap_err().to_string().contains("may have removed till"));
        fs::remove_file(machine.file()).unwrap();
        store.apply(&mut folder, &ALL).unwrap();
        assert_eq!(store.accepting(&till), 3);
    }
}

#[test]
fn a_bundle_of_1_3_0_removes_the_token_that_it_lacks() {
    let (store, mut folder, till) = installed();
    folder.delete_table(&till);
    folder.write_bundles(0);
    folder.bundles.iter_mut().flatten().for_each(|bundle| bundle.records_removals = false);
    store.install(&mut folder, 0).unwrap();
    assert!(store.machines[0].contents().removed.contains(&till));
    store.apply(&mut folder, &[1, 2]).unwrap();
    assert_eq!(store.accepting(&till), 0);
    assert!(folder.contents().removed.contains(&till));
}

#[test]
fn a_removal_in_the_record_of_1_3_0_reaches_the_folder_and_all_machines() {
    let (store, mut folder, _) = installed();
    let mut record = store.machines[2].record().unwrap();
    record.removed_tokens.insert("ab".repeat(32));
    record.write(store.machines[2].path()).unwrap();
    store.apply(&mut folder, &ALL).unwrap();
    assert!(store.machines.iter().chain([&folder]).all(|it| it.contents().removed == record.removed_tokens));
}
