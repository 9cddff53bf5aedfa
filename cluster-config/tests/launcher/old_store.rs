//! The refusal of `apply` for a store that is too old, with a shell script in place of ssh.

use std::{fs, os::unix::fs::PermissionsExt, process::Command};

/// Stands in for ssh. The machine `a` is down. The others report `$LEVEL` for the script that asks for it, and record
/// any other command as a change.
const SSH: &str = r#"#!/bin/sh
case "$*" in
    *'-O check'* | *'-- a '*) exit 255 ;;
    *ControlMaster=yes*) echo cluster-config-connected; exec cat ;;
    *'eval "$(cat)"'*) cat >/dev/null; echo "cluster-config-response $LEVEL" ;;
    *) touch changed; exit 1 ;;
esac
"#;

#[test]
fn apply_refuses_a_store_below_the_previous_level_before_it_uploads_or_checks() {
    let folder = tempfile::tempdir().unwrap();
    let ssh = folder.path().join("ssh");
    fs::write(&ssh, SSH).unwrap();
    fs::set_permissions(&ssh, fs::Permissions::from_mode(0o755)).unwrap();
    fs::write(folder.path().join("new.deb"), "!<arch>\n").unwrap();
    let changed = folder.path().join("changed");
    let run = |line: &str, level: &str| {
        let mut command = Command::new(env!("CARGO_BIN_EXE_cluster-config"));
        command.current_dir(&folder).args(line.split(' ')).env_clear().env("LEVEL", level);
        let output = command.env("PATH", format!("{}:/usr/bin:/bin", folder.path().display())).output().unwrap();
        (output.status.success(), String::from_utf8(output.stderr).unwrap())
    };
    assert!(run("init a b c --no-archive", "").0);

    for line in ["apply", "apply --dry-run", "apply --package new.deb"] {
        let (has_succeeded, why) = run(line, r#"{"level": 10}"#);
        assert!(!has_succeeded && !changed.exists(), "{line}: {why}");
        for words in ["level 10", "ssh b sudo catalogctl upgrade finish", "sudo systemctl stop catalog-store"] {
            assert!(why.contains(words), "{line}: {why}");
        }
    }
    // A stopped store has no level.
    for level in [r#"{"level": 11}"#, "null"] {
        let (_, why) = run("apply --package new.deb", level);
        assert!(changed.exists() && !why.contains("upgrade finish"), "{level}: {why}");
        fs::remove_file(&changed).unwrap();
    }
}
