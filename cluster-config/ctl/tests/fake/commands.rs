//! What commands print, as tables and as JSON.

use serde_json::json;

use crate::{
    ctl, ctl_alone,
    fake_store::{FakeStore, Reply},
    program,
};

#[test]
fn columns_are_aligned_for_all_titles() {
    let store = FakeStore::open(1);
    store.state().add(200, "日本語\u{1b}[31m", "t");
    let run = ctl(&store, &["list"]).expect(0);
    assert_eq!(
        run.out,
        "ITEM  COST  QUANTITY  TOPIC  TITLE\n   1     5       100  t      Title 1\n 200     5       100  t      日本語\\u{1b}[31m\n"
    );
    assert_eq!(ctl(&store, &["show", "1"]).expect(0).out.lines().next(), Some("item      1"));
    assert_eq!(ctl(&store, &["search", "no", "such"]).expect(0).out, "no items\n");
    assert_eq!(ctl(&store, &["search", "no", "-o", "json"]).expect(0).out, "");
}

/// Colours, control sequences, and text in the other direction.
#[test]
fn titles_cannot_change_the_terminal() {
    const TITLE: &str = "\u{1b}]0;x\u{7}\u{9b}2J\u{7f}\u{85}\r\nfake\u{202e}txt\u{2066}";
    let store = FakeStore::open(1);
    store.state().add(7, TITLE, TITLE);
    let is_active = |c: char| c != '\n' && (c.is_control() || "\u{202e}\u{2066}".contains(c));
    for line in ["list", "show 7", "list -o json", "show 7 -o json"] {
        let run = ctl(&store, &line.split(' ').collect::<Vec<_>>()).expect(0);
        assert!(!run.out.contains(is_active), "{line}: {:?}", run.out);
        if line.ends_with("json") {
            let last = run.json().pop().expect("the item");
            assert_eq!((&last["title"], &last["topic"]), (&json!(TITLE), &json!(TITLE)), "{line}");
        }
    }
    // An error message of the store with the title, and a wrong argument.
    let refusal = json!({"type": "/problems/bad-request", "detail": format!("no topic `{TITLE}`")}).to_string();
    store.reply_with([Reply::Answer(400, refusal.leak())]);
    let run = ctl(&store, &["list", "--topic", TITLE]).expect(1);
    assert!(run.err.contains("\\u{1b}") && !run.err.trim_end().contains(['\n', '\u{1b}', '\u{202e}']), "{run:?}");
    let run = ctl(&store, &["show", TITLE]).expect(2);
    assert!(run.err.contains("<ITEM>") && !run.err.contains(is_active), "{run:?}");

    // An export to a pipe keeps the bytes. On a terminal they are escaped.
    let kept = ctl(&store, &["export", "-"]).expect(0).out;
    assert!(kept.contains(TITLE), "{kept:?}");
    let line = format!("{} -a {} export -", env!("CARGO_BIN_EXE_catalogctl"), store.address);
    let terminal = std::process::Command::new("script").args(["-qec", &line, "/dev/null"]).output().expect("script");
    let seen = String::from_utf8_lossy(&terminal.stdout).replace("\r\n", "\n");
    assert!(seen.contains("\\u{1b}]0;x\\u{7}") && !seen.contains("\u{9b}2J") && !seen.contains('\u{202e}'), "{seen:?}");
}

#[test]
fn json_output_has_the_member_names_of_http() {
    let store = FakeStore::open(1);
    let shown = ctl(&store, &["show", "1", "-o", "json"]).expect(0);
    assert_eq!(
        shown.out,
        "{\"item_number\":1,\"title\":\"Title 1\",\"topic\":\"t\",\"cost\":5,\"quantity\":100,\"revision\":10,\"held\":0,\"on_hand\":100,\"sellable\":100}\n"
    );
    let set = ctl(&store, &["set-cost", "1", "7", "-o", "json"]).expect(0).json();
    assert_eq!(set[0]["cost"], 7);
    let gone = ctl(&store, &["withdraw", "1", "-o", "json"]).expect(0).json();
    assert_eq!(gone, [json!({"item_number": 1, "withdrawn": true, "revision": 12})]);
    assert!(store.state().item_numbers().is_empty());
}

/// `catalogctl list | head -1`
#[test]
fn closing_the_output_early_is_no_error() {
    let store = FakeStore::open(5000);
    let script = format!("\"$0\" -a {} list -o json 2>&1 >&3 | sed 's/^/error: /' >&2", store.address);
    let script = format!("exec 3>&1; ( {script} ) 3>&1 | head -1");
    let binary = env!("CARGO_BIN_EXE_catalogctl");
    let output = std::process::Command::new("sh").args(["-c", &script, binary]).output().expect("a shell");
    let (out, err) = (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    assert!(out.starts_with("{\"item_number\":1,") && out.lines().count() == 1, "{out}");
    assert_eq!(err, "", "nothing is said");
    // Any other error of the output is reported.
    let full = std::fs::File::options().write(true).open("/dev/full").expect("/dev/full");
    let output = program().args(["-a", &store.address, "list"]).stdout(full).output().expect("it runs");
    assert_eq!(output.status.code(), Some(1));
    assert!(String::from_utf8_lossy(&output.stderr).contains("cannot be written"));
}

#[test]
fn an_export_replaces_the_file_only_when_it_is_complete() {
    let store = FakeStore::open(2500);
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("items.csv");
    let file = path.to_str().expect("UTF-8");
    ctl(&store, &["export", file]).expect(0);
    let text = std::fs::read_to_string(&path).expect("a file");
    assert_eq!(text.lines().count(), 2501);
    assert!(
        text.starts_with("item_number,title,topic,cost,quantity,exported_state\n1,Title 1,t,5,100,s"),
        "{text:.100}"
    );
    assert_eq!(ctl(&store, &["export"]).expect(0).says("2500 items").out, text);
    store.reply_with([crate::fake_store::Reply::Serve, crate::fake_store::Reply::Refuse(400, "bad-request", None)]);
    ctl(&store, &["export", file]).expect(1);
    assert_eq!(std::fs::read_to_string(&path).expect("a file"), text, "what was there before is there still");
    assert_eq!(std::fs::read_dir(folder.path()).expect("a folder").count(), 1, "and nothing else");
}

#[test]
fn manual_and_completions_need_no_store() {
    let page = ctl_alone(&["man"]).expect(0).out;
    assert!(page.contains(".TH catalogctl 1") && page.contains("EXIT STATUS"), "{page:.300}");
    assert!(ctl_alone(&["man", "import"]).expect(0).out.contains("import\\-progress"));
    ctl_alone(&["man", "nonsense"]).expect(2).says("is not a command");
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("man");
    ctl_alone(&["man", "--folder", path.to_str().expect("UTF-8")]).expect(0);
    assert!(path.join("catalogctl-set-cost.1").is_file());
    for (shell, words) in
        [("bash", "_catalogctl()"), ("zsh", "#compdef catalogctl"), ("fish", "complete -c catalogctl")]
    {
        let text = ctl_alone(&["completions", shell]).expect(0).out;
        assert!(text.contains(words), "{shell}: {text:.200}");
    }
}

#[test]
fn bench_is_limited_and_reports_its_counts() {
    let store = FakeStore::open(10);
    let run = ctl(&store, &["bench", "--seconds", "1", "--connections", "2", "--buys", "50", "-o", "json"]).expect(0);
    let report = &run.json()[0];
    let kinds = report["kinds"].as_array().expect("kinds");
    assert_eq!(kinds.len(), 2, "{report}");
    let buys = store.state().order_count();
    assert_eq!((&kinds[1]["kind"], &kinds[1]["requests"]), (&json!("buy"), &json!(buys)), "{report}");
    assert!(kinds[0]["p50_ms"].as_f64() <= kinds[0]["max_ms"].as_f64() && kinds[0]["failed"] == 0, "{report}");
    let table = ctl(&store, &["bench", "--seconds", "1", "--connections", "1"]).expect(0).out;
    assert!(
        table.contains("P99") && table.contains("look-up") && table.contains('#') && !table.contains("buy"),
        "{table}"
    );
    ctl_alone(&["bench", "--seconds", "301"]).expect(2);
    ctl_alone(&["bench", "--connections", "5000"]).expect(2);
    ctl(&FakeStore::open(0), &["bench", "--seconds", "1"]).expect(1).says("no items");
}
