//! Checks with the real OpenSSH that a fresh connection takes the same jumps as an ordinary one, and shares none.
//!
//! Nothing is connected to: the first jump host of every route has a `ProxyCommand` that exits at once.

use std::{env, fs, os::unix::fs::PermissionsExt};

use super::*;
use crate::skip::skip;

/// Stands in for `ssh`. It records the destination and the control socket of each connection, and runs the real ssh.
const WRAPPER: &str = r#"#!/usr/bin/env bash
here=${0%/*}
real=$(PATH=${PATH#"$here:"} command -v ssh)
if [ "$1" != -G ]; then
    "$real" -F "$here/config" -G "$@" | grep -E '^(user|hostname|port|controlpath) ' | paste -sd ' ' >>"$here/log"
    printf '%s\n' "$@" | sed -n '/^-W$/{n;s/^/forwards to /p}' >>"$here/log"
fi
exec -a ssh "$real" -F "$here/config" "$@"
"#;

/// Asserts that both kinds of connection to `far` pass `jumps` jump hosts, and the same ones. `configuration` starts in
/// the section of `far`.
#[track_caller]
fn assert_same_route(configuration: &str, jumps: usize) {
    if Command::new("ssh").arg("-V").output().is_err() {
        return skip("ssh is missing: install the package openssh-client");
    }
    let folder = tempfile::tempdir().unwrap();
    let here = folder.path().display();
    let ssh = format!("{here}/ssh");
    // A child process writes the wrapper. A file that this process had open for writing could be busy at its start.
    Command::new("sh").args(["-c", r#"printf %s "$1" >"$0""#, &ssh, WRAPPER]).status().unwrap();
    fs::set_permissions(&ssh, fs::Permissions::from_mode(0o755)).unwrap();
    let socket = format!(" controlpath {here}/socket");
    let far = "Host far\nHostName far.invalid\nUser bob\nPort 2200";
    let config = format!("{far}\n{configuration}\nHost *\nProxyCommand true\n{socket}\n");
    fs::write(format!("{here}/config"), config).unwrap();
    let route = |options: &[String]| {
        fs::write(format!("{here}/log"), "").unwrap();
        let path = format!("{here}:{}", env::var("PATH").unwrap());
        let mut command = Command::new(&ssh);
        command.args(options).args(["--", "far"]).env("PATH", path).env("SHELL", "/bin/sh");
        command.stdin(Stdio::null()).output().unwrap();
        fs::read_to_string(format!("{here}/log")).unwrap()
    };
    let ordinary = route(&[]);
    assert_eq!(ordinary.matches(&socket).count(), jumps + 1, "{configuration}\n{ordinary}");
    let fresh = route(&unshared(&ssh, "-- far", MAX_JUMPS));
    assert_eq!(fresh, ordinary.replace(&socket, ""), "{configuration}");
}

#[test]
fn a_jump_host_may_be_any_address_or_alias() {
    for jump in ["ada@[2001:db8::1]:2222", "[2001:db8::1]", "192.0.2.1:22", "prod+bastion", "_gate", "[fe80::1%%lo]"] {
        assert_same_route(&format!("ProxyJump {jump}"), 1);
    }
}

#[test]
fn a_jump_keeps_its_user_and_port() {
    for jump in ["ada@corp@gate:2222", "ssh://ada%40corp@gate:2222", "gate"] {
        assert_same_route(&format!("ProxyJump {jump}\nHost gate\nUser eve\nPort 2022"), 1);
    }
}

#[test]
fn no_jump_of_several_uses_an_open_connection() {
    assert_same_route("ProxyJump ssh://ada@one:2222,[2001:db8::1]:22,prod+bastion,eve@[2001:db8::2]", 4);
    assert_same_route("ProxyJump prod+inner\nHost prod+inner\nProxyJump outer", 2);
    assert_same_route("ProxyJump inner\nHost inner\nProxyCommand ssh -W %h:%p outer", 2);
    assert_same_route("ProxyCommand ssh -W %h:%p gate", 1);
    assert_same_route("ProxyCommand true %h", 0);
}

#[test]
fn the_tokens_of_every_jump_refer_to_the_destination() {
    assert_same_route("ProxyJump %r@outer-%n,gate-%p-%h", 2);
    assert_same_route("ProxyJump gate-%n\nHost gate-far\nProxyJump outer-%n", 2);
    assert_same_route("ProxyJump 100%%h@gate", 1);
}

#[test]
fn the_shell_expands_a_jump_as_it_does_for_ssh() {
    assert_same_route("ProxyJump ${NO_SUCH_VARIABLE-ada}@gate", 1);
    assert_same_route("ProxyJump ${NO_SUCH_VARIABLE-inner}\nHost inner\nProxyJump outer", 2);
    assert_same_route(r"ProxyJump CORP\\ada@gate", 1);
}

#[test]
fn a_jump_host_is_never_an_option() {
    assert_eq!(hop_arguments("ada@-V:22"), "-l ada -p 22 -- -V");
}
