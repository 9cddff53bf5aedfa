//! Runs servers under callgrind, and reads its profiles. It counts calls by name, so it works with any release.

use std::{
    fs::{self, Permissions},
    os::unix::fs::{PermissionsExt, symlink},
    path::Path,
};

use anyhow::{Context, ensure};
use cluster_config::launch::BINARIES;
use tempfile::TempDir;
use tokio::process::Command;

use crate::process::output;

pub const COUNTED: [&str; 3] = ["instructions", "allocations", "rows written"];
const ALLOCATIONS: [&str; 7] = ["malloc", "calloc", "realloc", "mallocx", "rallocx", "posix_memalign", "aligned_alloc"];
const ROWS: [&str; 2] = ["rocksdb_writebatch_put_cf", "rocksdb_writebatch_delete_cf"];

/// A folder of scripts that run `programs` under callgrind. The profiles are written there too.
pub fn wrap(programs: &Path) -> anyhow::Result<TempDir> {
    let folder = tempfile::tempdir()?;
    symlink(programs, folder.path().join("programs"))?;
    let quoted = format!("'{}'", folder.path().to_string_lossy().replace('\'', r"'\''"));
    for name in BINARIES {
        let options =
            format!("--tool=callgrind --fair-sched=yes --compress-strings=no --callgrind-out-file={quoted}/%p");
        let script = folder.path().join(name);
        fs::write(&script, format!("#!/bin/sh\nexec valgrind {options} {quoted}/programs/{name} \"$@\"\n"))?;
        fs::set_permissions(&script, Permissions::from_mode(0o755))?;
    }
    Ok(folder)
}

/// The counts of a process since the last call, in the order of [`COUNTED`]. Its profile is saved as `keep`.
pub async fn take(wrappers: &Path, pid: i32, keep: &Path) -> anyhow::Result<[f64; 3]> {
    output(Command::new("vgdb").args([&format!("--pid={pid}"), "--max-invoke-ms=0", "dump"])).await?;
    let dumps = (1..).map(|number| wrappers.join(format!("{pid}.{number}"))).take_while(|dump| dump.exists());
    fs::copy(dumps.last().context("callgrind wrote no profile")?, keep)?;
    count(&fs::read_to_string(keep)?).with_context(|| keep.display().to_string())
}

fn count(profile: &str) -> anyhow::Result<[f64; 3]> {
    let (mut instructions, mut allocations, mut rows, mut callee) = (0.0, 0.0, 0.0, "");
    for line in profile.lines() {
        if let Some(name) = line.strip_prefix("cfn=") {
            callee = name;
        } else if let Some((calls, _)) = line.strip_prefix("calls=").and_then(|rest| rest.split_once(' ')) {
            if ALLOCATIONS.contains(&callee) {
                allocations += calls.parse::<f64>()?;
            } else if ROWS.contains(&callee) {
                rows += calls.parse::<f64>()?;
            }
        } else if let Some(total) = line.strip_prefix("totals: ") {
            instructions = total.trim().parse()?;
        }
    }
    ensure!(instructions > 0.0 && allocations > 0.0, "the profile is incomplete, or the program has no symbols");
    Ok([instructions, allocations, rows])
}

#[cfg(test)]
mod tests {
    #[test]
    fn sums_the_calls_of_all_callers() {
        let calls = "fn=a\ncfn=malloc\ncalls=3 0\n0 90\ncfn=free\ncalls=5 0\n0 70\n\nfn=b\ncfn=realloc\ncalls=4 0\n0 80\n\
                     cfn=rocksdb_writebatch_put_cf\ncalls=2 0\n0 400\n";
        assert_eq!(super::count(&format!("{calls}\ntotals: 640\n")).unwrap(), [640.0, 7.0, 2.0]);
        assert!(super::count(calls).is_err());
    }
}
