//! What `cluster-config clean` sets aside, removes and keeps.

use std::{os::unix::fs::PermissionsExt, path::Path};

use crate::test_folder::{TestFolder, files};

/// Deletes the folder in which `clean` has set a store aside, and returns the names of the files that it had.
fn take_aside(run_dir: &Path) -> Vec<String> {
    let aside = run_dir.join(files(run_dir).iter().find(|name| name.starts_with("before.")).expect("a folder"));
    assert_eq!(aside.metadata().expect("a folder").permissions().mode() & 0o777, 0o700);
    let names = files(&aside).into_iter().filter(|name| name != ".gitignore").collect();
    std::fs::remove_dir_all(aside).expect("it can be removed");
    names
}

#[test]
fn clean_sets_data_aside_and_keeps_programs() {
    let test = TestFolder::running(&["catalog-2"]);
    let run_dir = &test.cluster.run_dir;
    std::fs::create_dir_all(run_dir.join("catalog-2/db")).expect("a folder");
    std::fs::write(run_dir.join("catalog-2/db/CURRENT"), "data").expect("a file");
    let before = files(run_dir);
    let refused = test.run(&["clean"]);
    assert_eq!(refused.status, Some(1), "{refused:?}");
    assert!(
        refused.err.contains("catalog-2 is running: run cluster-config down first; nothing was removed"),
        "{refused:?}"
    );
    assert_eq!(files(run_dir), before);
    assert_eq!(files(&run_dir.join("catalog-2/db")), ["CURRENT"]);

    assert_eq!(test.run(&["down"]).status, Some(0));
    let cleaned = test.run(&["clean"]);
    assert!(cleaned.status == Some(0) && cleaned.out.starts_with("the store is set aside in "), "{cleaned:?}");
    let aside = take_aside(run_dir);
    assert!(["catalog-2", "catalog-2.out", "cluster.json"].iter().all(|name| aside.contains(&(*name).to_owned())));
    assert_eq!(files(run_dir), ["bin", "built"]);
    assert_eq!(files(&run_dir.join("bin")), ["catalog-raft", "frontend", "order"]);
    let again = test.run(&["clean"]);
    assert_eq!((again.status, again.out.as_str()), (Some(0), "nothing to clean\n"), "{again:?}");
    let down = test.run(&["down"]);
    assert_eq!((down.status, down.out.as_str()), (Some(0), "nothing is running\n"), "{down:?}");
    assert_eq!(files(&run_dir.join("built")), ["catalog-raft", "frontend", "order"]);

    // Without programs, the run folder itself is removed. Any other folder is left alone.
    std::fs::remove_dir_all(run_dir.join("bin"))
        .and_then(|()| std::fs::remove_dir_all(run_dir.join("built")))
        .expect("gone");
    std::fs::write(run_dir.join("letter"), "dear").expect("a file");
    let other = test.run(&["clean"]);
    assert!(other.status == Some(1) && other.err.contains("nothing was removed"), "{other:?}");
    std::fs::write(run_dir.join("cluster.json"), "{}").expect("a file");
    std::fs::remove_file(run_dir.join("letter")).expect("it is still there");
    assert_eq!(test.run(&["clean"]).status, Some(0));
    assert!(!run_dir.exists());
    assert_eq!(test.run(&["clean"]).out, "nothing to clean\n");
}

#[test]
fn clean_keeps_and_names_what_no_cluster_made() {
    let test = TestFolder::running(&[]);
    let run_dir = &test.cluster.run_dir;
    let kept = "catalog-1.backup catalog-1.old/db dist/store.deb layout.toml nightly/shop.backup notes.log tls/key.pem";
    let removed = "catalog-1/before-level-5.backup catalog-1.log.2 frontend-1.audit.jsonl.1 archiver.log demo/x";
    for file in kept.split(' ').chain(removed.split(' ')).map(|file| run_dir.join(file)) {
        std::fs::create_dir_all(file.parent().expect("a folder")).expect("a folder");
        std::fs::write(file, "orders").expect("a file");
    }
    let cleaned = test.run(&["clean"]);
    assert_eq!(cleaned.status, Some(0), "{cleaned:?}");
    assert_eq!(
        take_aside(run_dir),
        ["archiver.log", "catalog-1", "catalog-1.log.2", "cluster.json", "frontend-1.audit.jsonl.1"]
    );
    let kept: Vec<_> = kept.split(' ').filter_map(|file| file.split('/').next()).collect();
    assert_eq!(files(run_dir), [&["bin", "built"], &kept[..]].concat());
    assert!(kept.iter().all(|name| cleaned.out.contains(&format!("/{name}: it is not"))), "{cleaned:?}");
}

#[test]
fn clean_removes_the_layout_and_secrets_that_the_cluster_made() {
    let test = TestFolder::new("exit 1");
    let run_dir = &test.cluster.run_dir;
    let mut cluster = cluster_config::clusters::create(None, run_dir).expect("a cluster");
    cluster_config::examples::leave_out(&mut cluster).expect("an empty file of items");
    cluster_config::secure::processes(&mut cluster).expect("certificates and a token");
    assert_eq!(test.run(&["clean"]).status, Some(0));
    assert_eq!(files(run_dir), ["built"]);
}
