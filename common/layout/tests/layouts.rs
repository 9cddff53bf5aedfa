//! The four shipped layouts, and the error for each kind of mistake.

use std::{path::Path, time::Duration};

use cluster_layout::{Layout, layout::reachable};

const GOOD: &str = r#"
[[catalog]]
id = 1
client = "127.0.0.1:50001"
peer = "127.0.0.1:51001"
[[order]]
id = 1
address = "localhost:35301"
[[frontend]]
id = 1
address = "[::1]:35303"
"#;

fn parse(text: &str) -> Result<Layout, String> {
    Layout::parse(text, Path::new("some/layout.toml")).map_err(|error| error.to_string())
}

/// Checks that `GOOD` with `from` replaced by `to` is refused, with all of `words` in the error.
#[track_caller]
fn refused(from: &str, to: &str, words: &[&str]) {
    assert!(GOOD.contains(from), "{from} is not in the good layout");
    let error = parse(&GOOD.replacen(from, to, 1)).expect_err("this layout is wrong");
    for word in [&["some/layout.toml"], words].concat() {
        assert!(error.contains(word), "`{error}` does not say `{word}`");
    }
}

#[test]
fn the_four_layouts_are_as_documented() {
    let sizes = |layout: &Layout| (layout.catalogs.len(), layout.orders.len(), layout.frontends.len());
    let layouts = ["1", "2", "3", "4"].map(|number| Layout::load(number).expect(number));
    assert_eq!(layouts.each_ref().map(sizes), [(1, 1, 1), (1, 1, 1), (3, 2, 1), (3, 2, 1)]);
    assert_eq!(layouts.each_ref().map(|layout| layout.check_exposure().is_ok()), [false, true, false, true]);
    assert!(layouts.iter().all(|layout| !layout.insecure));
    let default = &layouts[3];
    let clients: Vec<_> = default.catalogs.iter().map(|node| (node.name.as_str(), node.client.as_str())).collect();
    assert_eq!(
        clients,
        [("catalog-1", "127.0.0.1:50001"), ("catalog-2", "127.0.0.1:50002"), ("catalog-3", "127.0.0.1:50004")]
    );
    let peers: Vec<_> = default.catalogs.iter().map(|node| node.peer.as_str()).collect();
    assert_eq!(peers, ["127.0.0.1:51001", "127.0.0.1:51002", "127.0.0.1:51004"]);
    let edges: Vec<_> = default.orders.iter().chain(&default.frontends).map(|node| node.address.as_str()).collect();
    assert_eq!(edges, ["127.0.0.1:35301", "127.0.0.1:50003", "127.0.0.1:35303"]);
}

#[test]
fn missing_settings_have_documented_defaults() {
    let layout = parse(GOOD).expect("a good layout");
    assert_eq!((layout.cluster.as_str(), layout.insecure, layout.items), ("bookshop", false, None));
    assert_eq!((layout.deadline, layout.freshness), (Duration::from_secs(5), Duration::from_secs(1)));
    assert_eq!((layout.cache, layout.cache_entries, layout.queue, layout.threads), (true, 100_000, 8192, 0));
    assert_eq!(layout.raft.heartbeat, Duration::from_millis(50));
    assert_eq!(
        layout.raft.election_min..layout.raft.election_max,
        Duration::from_millis(200)..Duration::from_millis(350)
    );
    assert_eq!((layout.raft.snapshot_entries, layout.raft.snapshot_bytes), (200_000, 268_435_456));
    assert_eq!((layout.raft.log_kept_entries, layout.raft.log_cache_bytes), (50_000, 8_388_608));
}

#[test]
fn layout_4_lists_all_settings_with_their_defaults() {
    let text = std::fs::read_to_string(concat!(env!("CARGO_MANIFEST_DIR"), "/../../cluster-config/config_4.toml"))
        .expect("config_4.toml");
    let listed: String = text
        .lines()
        .filter_map(|line| line.strip_prefix("# "))
        .filter(|line| line.contains(" = ") || line.starts_with('['))
        // These two have no default that can be written down.
        .filter(|line| !line.starts_with("items") && !line.starts_with("currency"))
        .map(|line| format!("{line}\n"))
        .collect();
    // The `[raft]` table ends the top level, so the nodes come after it.
    let explicit = parse(&format!("{listed}{GOOD}")).expect("a good layout");
    assert_eq!(explicit, parse(GOOD).expect("a good layout"));
    assert_eq!(listed.lines().count(), 27, "{listed}");
}

#[test]
fn allowed_origins_are_checked_and_normalized() {
    let said = format!("allowed_origins = [\"https://Shop.example:443\", \"http://127.0.0.1:8080\"]\n{GOOD}");
    let layout = parse(&said).expect("a good layout");
    assert_eq!(layout.allowed_origins, ["https://shop.example", "http://127.0.0.1:8080"]);
    let addresses: Vec<_> = (1..=layout.address_count()).map(|port| format!("127.0.0.1:{port}")).collect();
    let moved = parse(&layout.moved_to(&addresses).expect("enough addresses")).expect("a good layout");
    assert_eq!(moved.allowed_origins, layout.allowed_origins);
    let wrong = "allowed_origins = [\"shop.example\"]\n[[catalog]]";
    refused("[[catalog]]", wrong, &["allowed_origins", "`shop.example`", "https://shop.example"]);
}

#[test]
fn nodes_are_sorted_by_id() {
    let more = "[[catalog]]\nid = 3\nclient = \"127.0.0.1:3\"\npeer = \"127.0.0.1:4\"\n";
    let first = "[[catalog]]\nid = 2\nclient = \"127.0.0.1:1\"\npeer = \"127.0.0.1:2\"\n";
    let layout = parse(&format!("{more}{first}{GOOD}")).expect("a good layout");
    let names: Vec<_> = layout.catalogs.iter().map(|node| node.name.as_str()).collect();
    assert_eq!(names, ["catalog-1", "catalog-2", "catalog-3"]);
}

#[test]
fn unknown_and_missing_fields_are_named() {
    refused("[[order]]", "chache = false\n[[order]]", &["chache", "line"]);
    refused("id = 1\nclient", "client", &["id"]);
    refused("[[catalog]]", "[raft]\nheartbeat = 3\n[[catalog]]", &["heartbeat", "heartbeat_ms"]);
    refused("id = 1", "id = \"one\"", &["line"]);
}

#[test]
fn ids_must_differ_and_begin_at_one() {
    refused("id = 1", "id = 0", &["[[catalog]]", "at least 1"]);
    refused(
        "[[frontend]]",
        "[[order]]\nid = 1\naddress = \"127.0.0.1:9\"\n[[frontend]]",
        &["[[order]]", "id 1", "twice"],
    );
}

#[test]
fn there_must_be_a_catalog() {
    let error = parse("[[order]]\nid = 1\naddress = \"127.0.0.1:1\"").expect_err("no catalog");
    assert!(error.contains("add at least one [[catalog]]"), "{error}");
}

#[test]
fn addresses_are_host_and_port() {
    for (wrong, word) in [
        ("127.0.0.1", "has no port"),
        ("127.0.0.1:", "no port"),
        ("127.0.0.1:0", "1 to 65535"),
        ("127.0.0.1:70000", "1 to 65535"),
        ("127.0.0.1:+7", "1 to 65535"),
        ("::1:50001", "brackets"),
        ("[::g]:50001", "IPv6"),
        ("127.0.0.400:50001", "IPv4"),
        (":50001", "host"),
        ("a b:50001", "host"),
        ("0.0.0.0:50001", "every interface"),
        ("[::]:50001", "every interface"),
    ] {
        refused("127.0.0.1:50001", wrong, &["catalog-1", wrong, word]);
    }
}

#[test]
fn no_address_is_used_twice() {
    refused("127.0.0.1:51001", "127.0.0.1:50001", &["catalog-1 uses twice", "127.0.0.1:50001"]);
    refused("localhost:35301", "127.0.0.1:50001", &["catalog-1 and order-1 both use", "127.0.0.1:50001"]);
}

#[test]
fn an_error_stays_short_however_long_its_line_is() {
    let long = "é".repeat(100_000);
    for (line, words) in [
        (format!("cluster = \"{long}\" x"), "line 1, column 100014"),
        (format!("\"{long}\" = 1"), "expected one of `cluster`"),
        (format!("queue = \"{long}\""), "expected usize"),
        (format!("blocked_requests = [\"{long}\"]"), "copy both from the halted replica"),
    ] {
        let error = parse(&format!("{line}\n{GOOD}")).expect_err("this layout is wrong");
        assert!(error.len() < 4000 && error.contains(words), "{} bytes: {error:.4000}", error.len());
    }
}

#[test]
fn times_must_make_sense() {
    let with = |line: &str| format!("{line}\n[[catalog]]");
    refused("[[catalog]]", &with("deadline_ms = 0"), &["deadline_ms", "from 1 to"]);
    refused("[[catalog]]", &with("freshness_ms = 700000"), &["freshness_ms", "600000"]);
    refused("[[catalog]]", &with("[raft]\nheartbeat_ms = 101"), &["election_min_ms", "at least 202"]);
    refused("[[catalog]]", &with("[raft]\nelection_max_ms = 200"), &["election_max_ms", "greater than"]);
    refused("[[catalog]]", &with("queue = 0"), &["queue", "at least 1"]);
    refused("[[catalog]]", &with("[raft]\nsnapshot_bytes = 0"), &["raft.snapshot_bytes"]);
    refused("[[catalog]]", &with("cluster = \"a b\""), &["cluster"]);
}

#[test]
fn items_are_found_beside_the_layout() {
    let folder = tempfile::tempdir().expect("a folder");
    let path = folder.path().join("layout.toml");
    std::fs::write(&path, format!("items = \"books.csv\"\n{GOOD}")).expect("a file");
    let selector = path.to_str().expect("UTF-8");
    assert_eq!(Layout::load(selector).expect("a layout").items, Some(folder.path().join("books.csv")));
}

#[test]
fn a_missing_layout_is_named_in_the_error() {
    for (selector, words) in [("9", "there is no layout 9"), ("no/such.toml", "no/such.toml: cannot read")] {
        let error = Layout::load(selector).expect_err("there is none").to_string();
        assert!(error.contains(words), "{error}");
    }
}

#[test]
fn a_layout_can_be_moved_to_other_addresses() {
    let layout = Layout::load("4").expect("layout 4");
    let addresses: Vec<String> = (1..=layout.address_count()).map(|port| format!("127.0.0.1:{port}")).collect();
    let moved = parse(&layout.moved_to(&addresses).expect("enough addresses")).expect("a good layout");
    assert_eq!((moved.catalogs[1].client.as_str(), moved.catalogs[1].peer.as_str()), ("127.0.0.1:3", "127.0.0.1:4"));
    assert_eq!(moved.frontends[0].address, "127.0.0.1:9");
    assert_eq!((moved.raft, moved.deadline, moved.queue), (layout.raft, layout.deadline, layout.queue));
    assert!(layout.moved_to(&addresses[1..]).is_err());
}

#[test]
fn a_server_may_listen_on_all_interfaces() {
    let catalog = |id: u64| {
        format!(
            "[[catalog]]\nid = {id}\nclient = \"store-{id}:50001\"\npeer = \"store-{id}:51001\"\n\
             listen_client = \"0.0.0.0:50001\"\nlisten_peer = \"[::]:51001\"\n"
        )
    };
    let (first, second) = (catalog(1), catalog(2));
    let open = format!("insecure = true\n{first}{second}");
    let layout = parse(&open).expect("two machines, each with all of its own interfaces");
    let own = &layout.catalogs[1];
    assert_eq!((own.client.as_str(), own.listen_client.as_str()), ("store-2:50001", "0.0.0.0:50001"));
    assert_eq!(reachable(&own.listen_client, &own.client), "store-2:50001");
    assert_eq!(reachable("127.0.0.1:7", "store-2:50001"), "127.0.0.1:7");
    let error = parse(&open.replace("[::]:51001", "0.0.0.0:50001")).expect_err("one machine, one port");
    assert!(error.contains("catalog-1 uses twice"), "{error}");
}

#[test]
fn tls_and_roles_have_defaults_and_are_checked() {
    let parse = |more: &str| {
        let text = format!("[[catalog]]\nid = 1\nclient = \"one:1\"\npeer = \"one:2\"\n{more}");
        Layout::parse(&text, Path::new("/shop/layout.toml")).map_err(|error| error.to_string())
    };
    let layout = parse("[tls]\n[roles]").unwrap();
    let (tls, roles) = (layout.tls.unwrap(), layout.roles.unwrap());
    assert_eq!((tls.folder, roles.tokens, roles.anyone), ("/shop/tls".into(), "/shop/tokens.toml".into(), vec![]));
    for (more, why) in [
        ("[tls]\n[roles]\nanyone = [\"write\"]", "`read`, `buy`, `edit`, `operate`"),
        ("[tls]\n[[frontend]]\nid = 1\naddress = \"one:3\"\nkey = \"k\"", "give both"),
        ("[tls]\n[[order]]\nid = 1\naddress = \"one:3\"\nkey = \"k\"", "for front ends"),
    ] {
        assert!(parse(more).unwrap_err().contains(why), "{more}");
    }
}
