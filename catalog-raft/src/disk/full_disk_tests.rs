//! A replica on a full disk or with a used-up quota. Each test runs itself again as a process whose writes fail as the system's
//! would.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Command, Output},
    thread,
    time::Duration,
};

use rocksdb::{WaitForCompactOptions, WriteBatch};
use rustix::io::Errno;
use tempfile::TempDir;

use super::{Db, is_full_disk_error, keys::CF_META};

/// Set in the process whose writes fail. Contains its folder.
const CHILD: &str = "CATALOG_TEST_FULL";
/// While a file of this name is in the folder, writes fail. Its length is the number of the error.
const FULL: &str = "full";
/// Printed by the process at its end.
const WENT_ON: &str = "went on";
/// How long to wait for a sync that must not fail.
const MOMENT: Duration = Duration::from_millis(500);

/// Replaces functions of libc in that process.
const LAYER: &str = r#"
#define _GNU_SOURCE
#include <dlfcn.h>
#include <errno.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <unistd.h>

static int error(void) {
    const char *path = getenv("CATALOG_TEST_FULL_FILE");
    struct stat full;
    return path && !stat(path, &full) ? (int)full.st_size : 0;
}

ssize_t write(int fd, const void *bytes, size_t length) {
    struct stat file;
    if (!fstat(fd, &file) && S_ISREG(file.st_mode) && error()) {
        errno = error();
        return -1;
    }
    return syscall(SYS_write, fd, bytes, length);
}

int statvfs(const char *path, struct statvfs *found) {
    int (*real)(const char *, struct statvfs *) = dlsym(RTLD_NEXT, "statvfs");
    int result = real(path, found);
    if (error() == ENOSPC) {
        found->f_bfree = found->f_bavail = 0;
    }
    return result;
}
"#;

/// Runs the calling test again.
fn run_again(dir: &Path) -> Output {
    let name = thread::current().name().expect("a test's thread has its name").to_owned();
    let (source, object) = (dir.join("layer.c"), dir.join("layer.so"));
    fs::write(&source, LAYER).unwrap();
    let compiled = Command::new("cc").args(["-shared", "-fPIC", "-o"]).arg(&object).arg(&source).arg("-ldl").status();
    assert!(compiled.expect("a C compiler is needed").success());
    Command::new(std::env::current_exe().unwrap())
        .args([&name, "--exact", "--nocapture"])
        .env(CHILD, dir)
        .env("CATALOG_TEST_FULL_FILE", dir.join(FULL))
        .env("LD_PRELOAD", object)
        .output()
        .unwrap()
}

/// The folder of the replica, in the process whose writes fail.
fn child() -> Option<PathBuf> {
    std::env::var_os(CHILD).map(PathBuf::from)
}

fn fill(dir: &Path, error: Errno) {
    let length = error.raw_os_error().try_into().unwrap();
    File::create(dir.join(FULL)).unwrap().set_len(length).unwrap();
}

fn put(db: &Db, key: &[u8]) {
    let mut batch = WriteBatch::default();
    batch.put_cf(db.cf(CF_META), key, b"value");
    db.write(batch);
}

fn has(db: &Db, key: &[u8]) -> bool {
    db.raw().get_cf(db.cf(CF_META), key).unwrap().is_some()
}

fn said(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr[..]].concat()).into_owned()
}

/// Waits until RocksDB has stopped because of a WAL file.
fn wait_for_wal_error(db: &Db) {
    let is_about_wal = |error: rocksdb::Error| error.as_ref().contains(".log: ");
    while !db.raw().wait_for_compact(&WaitForCompactOptions::default()).is_err_and(is_about_wal) {
        thread::yield_now();
    }
}

#[test]
fn a_sync_waits_for_a_write_that_fails_after_the_sync_was_called() {
    if let Some(dir) = child() {
        let db = Db::open(&dir).unwrap();
        put(&db, b"0");
        thread::scope(|scope| {
            // This stops the sync behind its first check.
            let hang = db.syncs().hang();
            let sync = scope.spawn(|| db.sync());
            thread::sleep(MOMENT);
            fill(&dir, Errno::NOSPC);
            let write = scope.spawn(|| put(&db, b"1"));
            wait_for_wal_error(&db);
            drop(hang);
            thread::sleep(MOMENT);
            let have_waited = !sync.is_finished() && !write.is_finished();
            fs::remove_file(dir.join(FULL)).unwrap();
            assert!(have_waited);
        });
        println!("{WENT_ON}");
        return;
    }
    let dir = TempDir::new().unwrap();
    let said = said(&run_again(dir.path()));
    assert!(said.contains(WENT_ON), "{said}");
}

/// RocksDB refuses to sync a WAL file after a failed write to it ("Writer has previous error"), even if that was the first write to
/// the file.
#[test]
fn a_sync_on_a_full_disk_waits_as_a_write_does() {
    if let Some(dir) = child() {
        let db = Db::open(&dir).unwrap();
        if !has(&db, b"0") {
            put(&db, b"0");
        }
        // Otherwise a compaction could find the disk full before the write does.
        db.raw().wait_for_compact(&WaitForCompactOptions::default()).unwrap();
        fill(&dir, Errno::NOSPC);
        thread::scope(|scope| {
            let write = scope.spawn(|| put(&db, b"1"));
            wait_for_wal_error(&db);
            let sync = scope.spawn(|| db.sync());
            thread::sleep(MOMENT);
            assert!(!sync.is_finished() && !write.is_finished());
            fs::remove_file(dir.join(FULL)).unwrap();
        });
        put(&db, b"2");
        db.sync();
        println!("{WENT_ON}");
        // A write after the sync does not make it durable.
        std::process::abort();
    }
    let dir = TempDir::new().unwrap();
    for _ in 0..3 {
        let said = said(&run_again(dir.path()));
        assert!(said.contains(WENT_ON), "{said}");
        let db = Db::open(dir.path()).unwrap();
        assert!(has(&db, b"0") && has(&db, b"1") && has(&db, b"2"));
        let mut batch = WriteBatch::default();
        [b"1", b"2"].into_iter().for_each(|key| batch.delete_cf(db.cf(CF_META), key));
        db.write(batch);
    }
}

/// RocksDB takes this for a broken disk, and has to be opened again.
#[test]
fn a_used_up_quota_ends_the_process() {
    if let Some(dir) = child() {
        let db = Db::open(&dir).unwrap();
        put(&db, b"before");
        db.sync();
        fill(&dir, Errno::DQUOT);
        put(&db, b"never");
        println!("{WENT_ON}");
        return;
    }
    let dir = TempDir::new().unwrap();
    let child = run_again(dir.path());
    let said = said(&child);
    assert!(!child.status.success() && !said.contains(WENT_ON), "{said}");
    assert!(said.contains("the disk is full, or its quota is used up: free space"), "{said}");
    fs::remove_file(dir.path().join(FULL)).unwrap();
    let db = Db::open(dir.path()).unwrap();
    assert!(has(&db, b"before") && !has(&db, b"never"));
}

/// The start can then wait for space instead of failing.
#[test]
fn a_start_on_a_full_disk_reports_the_lack_of_space() {
    if let Some(dir) = child() {
        for error in [Errno::NOSPC, Errno::DQUOT] {
            fill(&dir, error);
            let refused = anyhow::Error::from(Db::open(&dir).unwrap_err());
            assert!(is_full_disk_error(&refused), "{refused:#}");
            fs::remove_file(dir.join(FULL)).unwrap();
            Db::open(&dir).unwrap();
        }
        println!("{WENT_ON}");
        return;
    }
    let dir = TempDir::new().unwrap();
    let said = said(&run_again(dir.path()));
    assert!(said.contains(WENT_ON), "{said}");
}
