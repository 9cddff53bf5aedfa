//! Ends the servers of a cluster if the test program is killed.

use std::{
    os::unix::process::CommandExt,
    path::Path,
    process::{Child, Command, Stdio},
};

use anyhow::Context;

/// A process that kills the cluster's servers if the test program dies without dropping the cluster. It notices this by
/// the end of its standard input. It compares start times, because process ids are reused.
pub(super) fn start(run_dir: &Path) -> anyhow::Result<Child> {
    let script = r#"cat >/dev/null
for file in "$0"/*.pid; do
    read -r pid started _ <"$file" || continue
    # The supervisor does not restart a server without a pid file.
    rm -f "$file"
    [ "$(cut -d' ' -f22 "/proc/$pid/stat" 2>/dev/null)" = "$started" ] && kill -9 "$pid"
done
# Small disks, if the test has mounted any.
for folder in "$0"/*/; do
    umount -l "$folder" 2>/dev/null
done
rm -rf "$0""#;
    Command::new("sh")
        .args(["-c", script])
        .arg(run_dir)
        .stdin(Stdio::piped())
        .stdout(Stdio::null())
        .stderr(Stdio::null())
        .process_group(0)
        .spawn()
        .context("cannot start the guard of the cluster")
}
