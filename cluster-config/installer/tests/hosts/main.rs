//! Runs the script of the firewall trial with the real nft, each test in a network namespace of its own.
//!
//! The tests need root. `make test-full` runs them, because it selects the test programs that are named `hosts`.

use std::process::Command;

#[path = "../../../../tests/src/skip.rs"]
mod skip;

const SCRIPT: &str = include_str!("../../src/machine/firewall.sh");
const MACHINE: &str = include_str!("machine.sh");
const DROP: &str = "{ chain input { type filter hook input priority 0; policy drop; }; }";
/// The tables of a machine before its trial.
const OLD: &str = "
table inet catalog_store {
    chain input { type filter hook input priority 0; ip saddr { 192.0.2.1, 192.0.2.2 } tcp dport 50001 drop; }
}
table inet office {
    set banned { type ipv4_addr; elements = { 192.0.2.3 }; }
    chain input { type filter hook input priority 0; ip saddr @banned drop; }
}
table ip filter {
    chain DOCKER { counter; }
}";

/// Runs the shell commands `steps` on a machine that has the tables [`OLD`], and `rules` as its new `firewall.nft`.
#[track_caller]
fn run(rules: &str, steps: &str) {
    let isolated = || {
        let mut command = Command::new("unshare");
        command.args(["--net", "--mount"]);
        command
    };
    if !isolated().args(["nft", "list", "tables"]).output().is_ok_and(|output| output.status.success()) {
        return skip::skip("nft does not run in a network namespace: install the package nftables, and run as root");
    }
    let script = SCRIPT.replace("INSTALLED=/etc/catalog-store/firewall.nft", "INSTALLED=/run/installed.nft");
    // The trap ends a trial that a failed step has left open.
    let steps = format!("{MACHINE}\ntrap 'call end trial >/dev/null' EXIT\nnft '{OLD}'\nremember\n{steps}");
    let output = isolated().args(["sh", "-c", &steps]).env("script", script).env("rules", rules).output().unwrap();
    let said = String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
    assert!(output.status.success(), "{rules}\n{said}");
}

/// Rules that add a table, whose name follows a line continuation.
fn second_table() -> String {
    format!("table inet catalog_store {DROP}\ntable inet \\\n second {DROP}")
}

#[test]
fn an_added_table_is_deleted_however_it_is_written() {
    let steps = format!(
        "echo 'table ip6 second {DROP}' >included.nft; begin; prints second nft list tables; confirm; is_as_remembered"
    );
    for rules in [
        second_table(),
        format!("table inet catalog_store {{ comment \"#1\"; }}; table second {DROP}"),
        "include \\\n \"/run/incl*.nft\"".to_owned(),
        "create table inet \\\n second # no line break follows".to_owned(),
    ] {
        run(&rules, &steps);
    }
}

#[test]
fn a_changed_or_deleted_table_is_restored() {
    for rules in [
        "add rule inet \\\n office input drop",
        "add element inet \\\n office banned { 192.0.2.4 }",
        "chain inet \\\n office input { policy drop; }",
        "flush table inet \\\n office",
        "delete table inet office",
        "table inet office; delete table inet office",
    ] {
        let steps = "nft list table inet office >office; begin
            if nft list table inet office | cmp -s office -; then echo 'the rules were not loaded'; exit 1; fi
            confirm; is_as_remembered";
        run(rules, steps);
    }
}

#[test]
fn the_timer_undoes_the_first_firewall_of_a_machine() {
    let steps = "nft flush ruleset; remember
        export AT_LOAD='load; nft list tables >/run/loaded'
        call begin trial 0.2 || true
        while [ -e active ]; do sleep 0.1; done
        prints second cat loaded; is_as_remembered";
    run(&second_table(), steps);
}

#[test]
fn a_trial_that_is_killed_just_after_loading_is_undone() {
    let steps = "export AT_LOAD='load; nft list tables >/run/loaded; kill -KILL $PPID'
        prints 'ended early' call begin trial 600
        prints second cat loaded; is_as_remembered";
    run(&second_table(), steps);
}

#[test]
fn a_load_that_fails_changes_nothing() {
    let invalid = second_table() + "\nadd rule inet missing input drop";
    run(&invalid, "prints 'inet missing' call begin trial 600; is_as_remembered");
    let steps = "export AT_LOAD='echo no memory; false'; prints 'no memory' call begin trial 600; is_as_remembered";
    run(&second_table(), steps);
}

#[test]
fn other_programs_keep_what_they_change_during_a_trial() {
    let steps = "
        early='add table ip nat; add rule ip filter DOCKER accept'
        late='add table ip6 nat; add chain ip filter ufw'
        nft \"$early; $late\"; remember; nft flush ruleset; nft \"$old\"
        export AT_LOAD=\"nft '$early'; load\"
        begin; nft \"$late\"; confirm; is_as_remembered";
    // The comment and the string name the other programs' tables, and `create` cannot be loaded a second time.
    let rules = "table inet catalog_store { comment \"not table ip filter\"; } # nor table ip nat
        create table inet second
        create chain inet office more
        add element inet office banned { 192.0.2.4 }";
    run(rules, &format!("old='{OLD}'{steps}"));
}

#[test]
fn a_table_that_its_owner_has_locked_does_not_prevent_a_trial() {
    let steps = "mkfifo commands; nft --interactive <commands >/dev/null 2>&1 &
        exec 8>commands; echo 'add table inet firewalld { flags owner; }' >&8
        timeout 60 sh -c 'until nft list tables | grep -q firewalld; do sleep 0.1; done'
        remember; begin; confirm; is_as_remembered";
    run(&second_table(), steps);
}

#[test]
fn installed_rules_are_tried_only_if_a_table_differs() {
    let rules = format!("table inet catalog_store {DROP}\ntable inet \\\n second {{ }}");
    let steps = r#"printf %s "$rules" >installed.nft; nft delete table inet catalog_store; nft --file installed.nft
        prints 'response unchanged' call begin trial 600
        nft delete table inet second; remember; begin; confirm; is_as_remembered"#;
    run(&rules, steps);
}

#[test]
fn flush_ruleset_is_refused_however_it_is_written() {
    let steps =
        "echo 'flush ruleset' >flush.nft; prints 'would delete the rules' call begin trial 600; is_as_remembered";
    for rules in [
        "flush \\\n ruleset",
        "flush ruleset ip6",
        "table inet catalog_store { comment \"#1\"; }; flush ruleset",
        "include \"/run/flush.nft\"",
    ] {
        run(rules, steps);
    }
    run("table inet catalog_store { comment \"; flush ruleset\"; }", "begin; confirm");
}
