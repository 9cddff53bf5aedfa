//! Tests the layer itself. If it lost nothing, all tests of power loss would pass.

use std::{fs, path::Path, process::Command};

use super::{Layer, Loss, compile, lose};

/// Runs a shell script through the layer. The files below `root` are affected.
fn through_the_layer(layer: &Layer, object: &Path, script: &str) -> bool {
    let status = Command::new("python3").args(["-c", script]).envs(layer.environment(object)).status();
    status.expect("python3 runs").success()
}

fn has_python() -> bool {
    let found = Command::new("python3").arg("--version").output().is_ok();
    if !found {
        crate::skip("python3 is not installed");
    }
    found
}

/// Writes, syncs and writes again, then loses power with many seeds. Returns the file's content after each.
fn fates(script: &str, seeds: std::ops::Range<u64>) -> Vec<(Option<Vec<u8>>, Loss)> {
    let folder = tempfile::tempdir().unwrap();
    let object = compile(folder.path()).unwrap();
    seeds
        .map(|seed| {
            let root = folder.path().join(format!("root-{seed}"));
            fs::create_dir_all(&root).unwrap();
            let layer = Layer::new(root.clone(), folder.path().join(format!("undo-{seed}"))).unwrap();
            let script = script.replace("ROOT", root.to_str().unwrap());
            assert!(through_the_layer(&layer, &object, &script));
            let loss = lose(&root, &layer.undo_dir, seed).unwrap();
            (fs::read(root.join("file")).ok(), loss)
        })
        .collect()
}

const SYNCED: &str = "
import os
root = 'ROOT'
f = os.open(root + '/file', os.O_RDWR | os.O_CREAT)
os.write(f, b'a' * 5000)
os.fsync(f)
d = os.open(root, os.O_RDONLY)
os.fsync(d)
";

#[test]
fn synced_data_survives() {
    if !has_python() {
        return;
    }
    for (file, loss) in fates(SYNCED, 0..12) {
        assert_eq!(file.as_deref(), Some(&[b'a'; 5000][..]), "{loss:?}");
        assert!(loss.durable > 0, "{loss:?}");
    }
}

#[test]
fn unsynced_data_is_lost_or_torn() {
    if !has_python() {
        return;
    }
    let script = format!("{SYNCED}os.write(f, b'b' * 5000)\n");
    let fates = fates(&script, 0..40);
    let mut lengths = std::collections::BTreeSet::new();
    for (file, loss) in &fates {
        let file = file.as_ref().expect("its name was synced");
        assert_eq!(&file[..5000], &[b'a'; 5000][..], "{loss:?}");
        lengths.insert(file.len());
    }
    let gone = fates.iter().filter(|(file, _)| file.as_ref().is_some_and(|file| file.len() == 5000)).count();
    assert!(gone >= 10, "nothing of it was left {gone} times of {}", fates.len());
    assert!(lengths.len() > 3, "it was torn at {lengths:?}");
}

#[test]
fn unsynced_overwrites_are_undone() {
    if !has_python() {
        return;
    }
    let script = format!("{SYNCED}os.pwrite(f, b'c' * 100, 700)\n");
    let fates = fates(&script, 0..20);
    let back = fates.iter().filter(|(file, _)| file.as_deref() == Some(&[b'a'; 5000][..])).count();
    assert!(back > 5, "the old bytes came back {back} times of {}", fates.len());
}

#[test]
fn unsynced_changes_of_names_are_undone() {
    if !has_python() {
        return;
    }
    let unnamed = "
import os
f = os.open('ROOT/file', os.O_RDWR | os.O_CREAT)
os.write(f, b'x')
os.fsync(f)
";
    assert!(
        fates(unnamed, 0..12).iter().any(|(file, _)| file.is_none()),
        "a file outlives a folder that was not synced"
    );
    let removed = format!("{SYNCED}os.unlink(root + '/file')\n");
    assert!(fates(&removed, 0..12).iter().any(|(file, _)| file.is_some()), "a removal outlives it too");
    let moved = format!(
        "{SYNCED}g = os.open(root + '/new', os.O_RDWR | os.O_CREAT)\nos.write(g, b'n')\nos.fsync(g)\nos.rename(root + '/new', root + '/file')\n"
    );
    let fates = fates(&moved, 0..20);
    assert!(fates.iter().any(|(file, _)| file.as_deref() == Some(&[b'a'; 5000][..])), "so does a renaming");
}

#[test]
fn syncs_fail_on_request() {
    if !has_python() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let object = compile(folder.path()).unwrap();
    let root = folder.path().join("root");
    fs::create_dir_all(&root).unwrap();
    let layer = Layer::new(root.clone(), folder.path().join("undo")).unwrap();
    layer.control.fail_syncs(true);
    let script = SYNCED.replace("ROOT", root.to_str().unwrap());
    assert!(!through_the_layer(&layer, &object, &script), "an fsync that fails is an error to the program");
    assert!(layer.control.failed_syncs() > 0);
    assert!(layer.control.steps() > 0);
}

#[test]
fn a_held_wall_clock_stands_still() {
    if !has_python() {
        return;
    }
    let folder = tempfile::tempdir().unwrap();
    let layer = Layer::new(folder.path().join("root"), folder.path().join("undo")).unwrap();
    layer.hold_clock(5_000, 0);
    let script = "import time; first = time.time(); time.sleep(0.01); assert first == time.time() == 5";
    assert!(through_the_layer(&layer, &compile(folder.path()).unwrap(), script));
}

/// A shared RocksDB is initialised before the layer, and starts a thread that waits.
#[test]
fn a_library_may_wait_before_the_layer_is_initialised() {
    const EARLY: &str = "#include <pthread.h>
        __attribute__((constructor)) static void early(void) {
            static pthread_cond_t condition; static pthread_mutex_t mutex;
            pthread_mutex_lock(&mutex);
            pthread_cond_timedwait(&condition, &mutex, &(struct timespec){ 1, 0 });
        }";
    let folder = tempfile::tempdir().unwrap();
    let object = compile(folder.path()).unwrap();
    fs::write(folder.path().join("early.c"), EARLY).unwrap();
    let built =
        Command::new("cc").args(["-shared", "-fPIC", "-o", "early.so", "early.c"]).current_dir(&folder).status();
    assert!(built.unwrap().success());
    // Preloaded libraries are initialised from right to left.
    let preload = format!("{} {}", object.display(), folder.path().join("early.so").display());
    assert!(Command::new("true").env("LD_PRELOAD", preload).status().unwrap().success());
}
