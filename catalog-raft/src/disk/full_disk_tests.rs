//! A replica on a full disk or with a used-up quota. Each test runs itself again as a process whose writes fail as the
//! system's would.

use std::{
    fs::{self, File},
    path::{Path, PathBuf},
    process::{Command, Output},
    thread,
    time::Duration,
};

use rocksdb::WriteBatch;
use rustix::io::Errno;
use tempfile::TempDir;

use super::{
    Db, is_full_disk_error,
    keys::{CF_LOG, CF_META},
};

/// Set in the process whose writes fail. Contains its folder.
const CHILD: &str = "CATALOG_TEST_FULL";
/// While a file of this name is in the folder, writes fail. Its length is the number of the error, plus [`FILE`] for
/// each file that can still be written.
const FULL: &str = "full";
const FILE: u64 = 256;
/// While this file is there, so little space has returned that only the old WAL file and all tables but one cannot be
/// written.
const TWICE: &str = "twice";
/// Printed by the process at its end.
const WENT_ON: &str = "went on";
/// Time for RocksDB to recover, if it tried.
const MOMENT: Duration = Duration::from_secs(1);

/// Replaces functions of libc in that process.
const LAYER: &str = r#"
#define _GNU_SOURCE
#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static int error(const char *name, ino_t file) {
    static ino_t wal, table, last;
    struct stat full;
    if (!stat("twice", &full)) {
        if (strstr(name, ".log") && (wal = wal ? wal : file) == file) return ENOSPC;
        if (strstr(name, ".sst") && (table = table ? table : file) != file) return ENOSPC;
    }
    if (stat("full", &full)) return last = 0;
    if (full.st_size < 256) return file == last ? 0 : (last = 0, full.st_size);
    if (file == last || strstr(name, "/LOG")) return 0;
    last = file;
    return truncate("full", full.st_size - 256);
}

ssize_t write(int fd, const void *bytes, size_t length) {
    struct stat file;
    char link[32], name[4096] = "";
    sprintf(link, "/proc/self/fd/%d", fd);
    if (!fstat(fd, &file) && S_ISREG(file.st_mode) && readlink(link, name, sizeof name - 1) > 0) {
        int failure = error(name, file.st_ino);
        if (failure) {
            syscall(SYS_write, fd, bytes, length / 2);
            errno = failure;
            return -1;
        }
    }
    return syscall(SYS_write, fd, bytes, length);
}
"#;

/// Runs the calling test again.
fn run_again(dir: &Path) -> Output {
    let name = thread::current().name().expect("a test's thread has its name").to_owned();
    let (source, object) = (dir.join("layer.c"), dir.join("layer.so"));
    fs::write(&source, LAYER).unwrap();
    let compiled = Command::new("cc").args(["-shared", "-fPIC", "-o"]).arg(&object).arg(&source).status();
    assert!(compiled.expect("a C compiler is needed").success());
    Command::new(std::env::current_exe().unwrap())
        .args([&name, "--exact", "--nocapture"])
        .env(CHILD, dir)
        .current_dir(dir)
        .env("LD_PRELOAD", object)
        .output()
        .unwrap()
}

/// The folder of the replica, in the process whose writes fail.
fn child() -> Option<PathBuf> {
    std::env::var_os(CHILD).map(PathBuf::from)
}

fn fill(dir: &Path, error: Errno) {
    fill_after(dir, error, 0);
}

fn fill_after(dir: &Path, error: Errno, files: u64) {
    let number = u64::try_from(error.raw_os_error()).unwrap();
    File::create(dir.join(FULL)).unwrap().set_len(number + files * FILE).unwrap();
}

fn put(db: &Db, key: &[u8]) {
    let mut batch = WriteBatch::default();
    batch.put_cf(db.cf(CF_META), key, b"value");
    batch.put_cf(db.cf(CF_LOG), key, b"value");
    db.write(batch);
}

fn has(db: &Db, key: &[u8]) -> bool {
    [CF_META, CF_LOG].iter().all(|name| db.raw().get_cf(db.cf(name), key).unwrap().is_some())
}

fn said(output: &Output) -> String {
    String::from_utf8_lossy(&[&output.stdout[..], &output.stderr[..]].concat()).into_owned()
}

/// Runs the calling test again, which must exit for lack of space after it has synced `before`.
fn exits_and_loses_nothing() {
    let dir = TempDir::new().unwrap();
    let child = run_again(dir.path());
    let db = Db::open(dir.path()).unwrap();
    assert!(has(&db, b"before") && !has(&db, b"never"));
    let said = said(&child);
    assert!(!child.status.success() && !said.contains(WENT_ON), "{said}");
    assert!(said.contains("the disk is full, or its quota is used up: free space"), "{said}");
}

fn open_with_data(dir: &Path) -> Db {
    let db = Db::open(dir).unwrap();
    put(&db, b"before");
    db.sync();
    db
}

#[test]
fn a_disk_that_fills_twice_leaves_a_database_that_opens() {
    let Some(dir) = child() else { return exits_and_loses_nothing() };
    let db = open_with_data(&dir);
    File::create(dir.join(TWICE)).unwrap();
    // This delays the exit, as a slow log does.
    let stderr = std::io::stderr().lock();
    let write = thread::spawn(move || put(&db, b"never"));
    thread::sleep(MOMENT);
    drop(stderr);
    write.join().unwrap();
    println!("{WENT_ON}");
}

#[test]
fn a_write_after_a_flush_has_met_the_full_disk_ends_the_process() {
    let Some(dir) = child() else { return exits_and_loses_nothing() };
    let db = open_with_data(&dir);
    fill(&dir, Errno::NOSPC);
    db.flush(CF_LOG, true).unwrap_err();
    put(&db, b"never");
    println!("{WENT_ON}");
}

/// The WAL ends in a torn record, and the disk is full again at each file that the recovery writes.
#[test]
fn a_start_survives_a_disk_that_fills_during_its_recovery() {
    let Some(dir) = child() else {
        let said = said(&run_again(TempDir::new().unwrap().path()));
        return assert!(said.contains(WENT_ON), "{said}");
    };
    for files in 0.. {
        let folder = dir.join(files.to_string());
        let db = open_with_data(&folder);
        fill(&dir, Errno::NOSPC);
        db.raw().put_cf(db.cf(CF_LOG), b"never", b"value").and_then(|()| db.raw().flush_wal(false)).unwrap_err();
        drop(db);
        let failures = [files, files, 0].map(|files| {
            fill_after(&dir, Errno::NOSPC, files);
            Db::open(&folder).err().map(anyhow::Error::from)
        });
        assert!(failures.iter().flatten().all(is_full_disk_error), "{files}: {failures:?}");
        fs::remove_file(dir.join(FULL)).unwrap();
        put(&Db::open(&folder).unwrap(), b"after");
        let db = Db::open(&folder).unwrap();
        assert!(has(&db, b"before") && has(&db, b"after"), "{files}");
        if failures[0].is_none() {
            assert!(files > 3, "two tables, a WAL file and a manifest are written");
            return println!("{WENT_ON}");
        }
    }
}

#[test]
fn a_used_up_quota_ends_the_process() {
    let Some(dir) = child() else { return exits_and_loses_nothing() };
    let db = open_with_data(&dir);
    fill(&dir, Errno::DQUOT);
    put(&db, b"never");
    println!("{WENT_ON}");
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
