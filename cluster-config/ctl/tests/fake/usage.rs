//! Invalid command lines, help, and environment variables.

use crate::{
    ctl, ctl_alone,
    fake_store::{FakeStore, Reply},
    program,
};

#[test]
fn invalid_command_lines_are_refused_before_any_request() {
    let store = FakeStore::open(3);
    for line in [
        "",
        "nonsense",
        "show",
        "show 0",
        "show -1",
        "show 9007199254740993",
        "buy",
        "buy 1x0",
        "buy 1x",
        "buy x2",
        "buy 1 x2",
        "buy sku:",
        "buy sku:A x2 x3",
        "return some-id sku:A @5",
        "return some-id x2",
        "show MUG",
        "change 1",
        "change 1 --option M",
        "change 1 --cost 1 --price 1",
        "set-cost 1 1 --price 1",
        "add --title a --topic b --quantity 1",
        "currency EURO",
        "currency --keep-prices",
        "shop --strict-stock yes",
        "set-stock 1 5 --overwrite --if-on-hand 4",
        "set-stock 1 5 --location main --also berlin=4",
        "set-stock 1 5 --location main --track --also berlin",
        "return some-id --restock --no-restock",
        "buy 1 --key",
        "buy 1@",
        "buy 1@x2",
        "buy 1@-1",
        "buy 1 --hold some-id",
        "buy --hold some-id --note late",
        "buy --hold some-id --key again",
        "buy total=5 1",
        "buy 1x3=10",
        "buy 1 total=9.99",
        "buy 1 total=5 unit-cost=5",
        "buy 1 id=a id=b",
        "buy 1 id=",
        "buy 1 id=a x2",
        "buy --hold some-id --discount 1",
        "return some-id part=1",
        "return some-id 1 part=2",
        "return some-id line:a x2 x3",
        "return some-id line:a part=1 part=2",
        "ship some-id line:a",
        "refund some-id",
        "refund some-id 0",
        "refund some-id 5 --price 5",
        "hold",
        "hold 1 --seconds 0",
        "hold 1 --seconds 86401",
        "holds some-id --limit 3",
        "extend",
        "release",
        "return",
        "return some-id 1@5",
        "cancel",
        "limit",
        "limit 1 0",
        "set-cost 1",
        "set-cost 1 9007199254740991.0",
        "buy 1@9007199254740991.0",
        "hold 1 --grace 259201",
        "import x --end-holds --stock keep",
        "import x --reason inventory --stock add",
        "set-cost 1 -1",
        "add-stock 1 1.5",
        "add --title a --topic b --cost 1",
        "list --limit 0",
        "list --timeout 0",
        "list -c 4",
        "orders some-id --limit 3",
        "import - --restart",
        "import x --existing maybe",
        "completions tcsh",
        "snapshot catalog-2",
    ] {
        let words: Vec<&str> = line.split_whitespace().collect();
        let run = ctl(&store, &words).expect(2);
        assert!(!run.err.is_empty() && run.out.is_empty(), "{line}: {run:#?}");
    }
    let long = "x".repeat(1025);
    ctl(&store, &["add", "--title", &long, "--topic", "b", "--cost", "1", "--quantity", "1"]).expect(2);
    ctl(&store, &["buy", "1", "--key", "two words"]).expect(2).says("visible ASCII");
    let many: Vec<String> = (1..=101).map(|n: u32| n.to_string()).collect();
    for command in [&["buy"][..], &["hold"], &["return", "some-id"]] {
        let many: Vec<&str> = command.iter().copied().chain(many.iter().map(String::as_str)).collect();
        ctl(&store, &many).expect(2).says("at most 100 lines");
    }
    ctl(&store, &["buy", "1", "--customer", ""]).expect(2).says("1 to 255 characters");
    ctl(&store, &["hold", "1", "--note", &"é".repeat(256)]).expect(2).says("1 to 255 characters");
    assert!(store.state().received.is_empty(), "{:?}", store.state().received);
}

#[test]
fn help_lists_the_exit_statuses() {
    let help = ctl_alone(&["--help"]).expect(0).out;
    for words in
        ["0  done", "1  refused", "2  the command", "3  the store cannot be reached", "4  the outcome is unknown"]
    {
        assert!(help.contains(words), "{words} is not in\n{help}");
    }
    assert!(ctl_alone(&["--version"]).expect(0).out.starts_with("catalogctl "));
}

#[test]
fn the_environment_names_the_store_if_no_argument_does() {
    let (store, other) = (FakeStore::open(3), FakeStore::open(3));
    let run = |address: &str, arguments: &[&str]| {
        let output = program().env("CATALOG_STORE_ADDRESS", address).args(arguments).output();
        output.expect("it runs").status.code()
    };
    assert_eq!(run(&store.address, &["list"]), Some(0));
    assert_eq!(run(&store.address, &["-a", &other.address, "list"]), Some(0));
    assert_eq!(run("nonsense", &["show", "1"]), Some(2));
    assert_eq!((store.state().received.len(), other.state().received.len()), (1, 1));
}

/// The command line in the message can be run as it is.
#[test]
fn the_repeated_command_line_names_the_same_store() {
    let store = FakeStore::open(3);
    store.reply_with(vec![Reply::Refuse(503, "outcome-unknown", None); 100]);
    let run = ctl(&store, &["add-stock", "1", "5", "--timeout", "1"]).expect(4);
    store.state().replies.clear();
    let line =
        run.err.split(": ").find(|part| part.contains("--key")).expect("a line").split(" - ").next().expect("a line");
    let output = std::process::Command::new("sh").args(["-c", line]).output().expect("a shell");
    assert!(output.status.success(), "{line}: {output:?}");
    assert_eq!(store.state().item(1).quantity, 105);
}

#[test]
fn help_groups_the_commands_and_leads_to_the_restore() {
    for flag in ["-h", "--help"] {
        let help = ctl_alone(&[flag]).expect(0).out;
        for words in ["\nManage stock:\n  add-stock ", "\nGlobal options:\n", "apply --restore", "recovery.md"] {
            assert!(help.contains(words), "{words} is not in\n{help}");
        }
    }
}

#[test]
fn the_help_of_a_subcommand_has_its_own_options_then_the_global_ones_then_its_examples() {
    let help = ctl_alone(&["token", "add", "--help"]).expect(0).out;
    let places = ["--rate", "Global options:", "--config", "Examples:", "\n  catalogctl token add till-3"]
        .map(|words| help.find(words).unwrap_or_else(|| panic!("{words} is not in\n{help}")));
    assert!(places.is_sorted() && !help.contains("token remove"), "{help}");
    assert!(ctl_alone(&["man", "token"]).expect(0).out.contains("catalogctl token remove"));
}
