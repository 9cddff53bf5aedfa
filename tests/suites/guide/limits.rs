//! Each number in the column "limit" of `docs/limits.md` equals a constant of the code.
//!
//! Most of those constants are private, so they are read from the sources.

use crate::read;

const MODEL: &str = "common/model/src";
const RULES: &str = "catalog-raft/rules/src";
const API: &str = "common/http-api/src";
const KIT: &str = "common/server-kit/src";
const NET: &str = "common/net/src";
const REPLICA: &str = "catalog-raft/src";
const FRONT: &str = "frontend/src";

/// The value that follows `name` in a source file: of a constant, of a field, or of a function without arguments.
fn value(folder: &str, module: &str, name: &str) -> u64 {
    let source = read(&format!("{folder}/{module}.rs"));
    let constant = source.split_once(&format!("const {name}:")).and_then(|(_, rest)| rest.split_once('='));
    let function = source.split_once(&format!("fn {name}()")).and_then(|(_, rest)| rest.split_once('{'));
    let field = format!(" {name}: ");
    let field = source.split(&field).skip(1).find(|rest| rest.starts_with(|first: char| first.is_ascii_digit()));
    let rest = constant.or(function).map(|(_, rest)| rest).or(field).unwrap_or_else(|| panic!("no {name} in {module}"));
    let expression = rest.split([';', ',', '}']).next().unwrap().trim();
    let expression = expression.trim_start_matches("Duration::from_secs(").trim_end_matches(')');
    let factor = |text: &str| match text.trim() {
        "MAX_SUBMIT" => value(MODEL, "protocol", "MAX_SUBMIT"),
        text => text.replace('_', "").trim_end_matches(".0").parse().unwrap_or_else(|_| panic!("{name} is {text}")),
    };
    match expression.split_once("<<") {
        Some((number, shift)) => factor(number) << factor(shift),
        None => expression.split('*').map(factor).product(),
    }
}

/// The numbers in a text, in bytes where a binary unit follows. Code spans and the targets of links have none.
fn numbers(text: &str) -> Vec<u64> {
    let words = Vec::from_iter(text.split_whitespace().map(|word| word.trim_matches([',', ';', '.', '(', ')'])));
    let unit = |at: usize| ["KiB", "MiB", "GiB"].iter().position(|unit| words.get(at + 1) == Some(unit));
    let number = |(at, word): (usize, &&str)| {
        Some(word.replace(',', "").parse::<u64>().ok()? << unit(at).map_or(0, |unit| 10 * (unit + 1)))
    };
    words.iter().enumerate().filter_map(number).collect()
}

/// The start of each row's first cell, and the constants in the order in which the row states them.
fn rows() -> Vec<(&'static str, Vec<u64>)> {
    let model = |module, name| value(MODEL, module, name);
    let layout = |name| value("common/layout/src", "layout/raw", name);
    let front = |module, name| value(FRONT, module, name);
    let head = |name| value(KIT, "http/parse_errors", name);
    let budget = |name| value(API, "body/budget", name);
    let lines = model("stored/scalars", "MAX_LINES");
    let order_batches = value("order/src", "checkout", "IN_FLIGHT") * model("protocol", "MAX_SUBMIT");
    let front_batches = value("order/link/src", "orders", "IN_FLIGHT") * value("order/link/src", "lib", "MAX_BATCH");
    let file = [("api/import", "MAX_FILE"), ("api/import", "UPLOAD_TIMEOUT"), ("file_reader", "MAX_TIME")];
    let file = file.into_iter().chain([("file_reader", "MAX_MEMORY"), ("file_reader", "MAX_OUTPUT")]);
    let submit = model("protocol", "MAX_SUBMIT");
    let connections = vec![
        front("server", "connections"),
        value("order/src", "server", "connections"),
        value(REPLICA, "serve/http", "connections"),
        2 * value(KIT, "http/places", "CONNECTION_BYTES"),
    ];
    vec![
        ("items", vec![value("common/item-files/src", "reading/chunks", "MAX_ROWS")]),
        ("orders and the journal", vec![]),
        ("holds", vec![model("stored/scalars", "MAX_HOLDS"), model("v2", "MAX_GRACE_SECONDS") / 86_400]),
        ("shipments", ["MAX_SHIPMENTS", "MAX_SHIPMENT_LINES"].map(|name| model("v2/warehouse", name)).into()),
        ("warnings", vec![model("v2/warnings", "MAX_WARNINGS")]),
        ("[kept lines]", vec![lines]),
        ("parts", vec![model("v2/kits", "MAX_PARTS")]),
        ("kits", vec![model("v2/kits", "MAX_KITS_OF_PART")]),
        ("locations", ["MAX_LOCATIONS", "MAX_LOCATION_CODES"].map(|name| model("v2/locations", name)).into()),
        ("webhooks", vec![model("v2/webhooks", "MAX_WEBHOOKS")]),
        ("changes of the currency", vec![model("v2/profile", "MAX_FORMER_CURRENCIES")]),
        ("places", vec![model("v2/waiting", "MAX_PLACES")]),
        ("units of one fee", vec![model("v2/baskets", "MAX_WAITING_FEE_UNITS")]),
        ("remembered", vec![value(RULES, "limits", "LASTING_KEYS")]),
        ("recent changes", vec![value(REPLICA, "state/watch_buffer", "MAX_CHANGES"), front("broadcast", "MAX_BYTES")]),
        ("cache", vec![layout("cache_entries"), front("cache/state", "CACHE_BYTES")]),
        ("the Raft log that is kept", vec![layout("log_kept_entries")]),
        ("the Raft log since", vec![layout("snapshot_entries"), layout("snapshot_bytes")]),
        ("replicas", vec![value(NET, "client/options", "MAX_REPLICAS")]),
        ("the URL", vec![head("MAX_TARGET")]),
        ("parameters", vec![value(API, "backend/request", "MAX_PARAMETERS")]),
        ("headers", vec![head("MAX_HEADERS"), head("MAX_HEAD")]),
        ("the time for the URL", vec![value(KIT, "http/heads", "HEAD_TIMEOUT")]),
        ("a body", ["MAX_BODY", "MAX_BATCH_BODY", "MAX_IMPORT_BODY"].map(|name| value(API, "body", name)).into()),
        ("any list", ["MAX_OUTER", "MAX_INNER"].map(|name| value(API, "body/lists", name)).into()),
        ("[unfinished", vec![budget("TOTAL"), budget("RESERVE"), value(API, "body", "MAX_BODY"), budget("FREE")]),
        ("a file", file.map(|(module, name)| front(module, name)).collect()),
        ("preview files", vec![front("front", "MAX_FILE_UPLOADS"), front("api/import", "QUEUE_TIMEOUT")]),
        ("`sku`, `barcode`", vec![model("v2/profile", "MAX_IDENTIFIER")]),
        ("the `title`", vec![model("stored/scalars", "MAX_TITLE")]),
        ("lines of an order", vec![lines, model("v2/baskets", "MAX_LINE_ID")]),
        ("[rows]", vec![model("v2/baskets", "MAX_ROWS")]),
        (
            "`attributes`",
            ["MAX_NAMED_TEXTS", "MAX_ATTRIBUTE_BYTES", "MAX_OPTION_BYTES"].map(|name| model("v2/profile", name)).into(),
        ),
        ("`sku`; `product`", ["MAX_SKUS", "MAX_PRODUCTS"].map(|name| value(API, "items/query", name)).into()),
        ("`lookup`", vec![value(API, "items/lookup", "MAX_LOOKUPS")]),
        ("a search", vec![model("words", "MAX_QUERY"), model("words", "MAX_QUERY_WORDS")]),
        ("rows scanned", vec![value(RULES, "reports", "page")]),
        ("a page of holds", vec![value(RULES, "holds/page", "PAGE_BYTES")]),
        ("holds scanned", vec![value(RULES, "holds/page", "MAX_SCAN")]),
        ("short shelves", vec![value(RULES, "reports/waiting_orders", "MAX_SOUGHT_SHELVES")]),
        ("connections |", connections),
        ("connections between", vec![value(REPLICA, "serve/peers", "MAX_CONNECTIONS")]),
        ("queued orders", vec![layout("queue")]),
        ("orders in flight", vec![front_batches, order_batches, value(NET, "batch/pace", "MAX_IN_FLIGHT")]),
        ("commands queued", vec![value(REPLICA, "group/proposals", "MAX_WAITING")]),
        ("the work of", vec![submit, value(RULES, "work", "TITLE_BYTES"), value(RULES, "work", "STORED_ORDER")]),
        ("streams of `/v1/watch`", vec![front("front", "MAX_WATCHERS")]),
        ("streams of `/v1/cluster`", vec![front("front", "MAX_LOOKERS")]),
        ("streams of `/v1/journal`", vec![front("front", "MAX_JOURNAL_STREAMS")]),
        ("expensive reads", vec![front("cache/fill", "MAX_BULK_CALLS"), value(KIT, "bulk", "MAX_QUEUED")]),
        ("reports of", ["MAX_REPORTS", "IDLE"].map(|name| value(REPLICA, "group/reads/past_stock", name)).into()),
        ("long lists", vec![front("cache/fill", "MAX_STREAMS"), front("cache/response", "MAX_CACHED_ITEMS")]),
    ]
}

#[test]
fn each_number_in_the_limits_is_its_constant() {
    let page = read("docs/limits.md");
    let mut expected = rows().into_iter();
    let (before, queries) = page.split_once("## Queries that grow").unwrap();
    let (queries, after) = queries.split_once("\n## ").unwrap();
    assert!(queries.contains(&format!("divided by {} ", value(RULES, "reports/postings", "BUCKETS"))));
    let lines = before.lines().chain(after.lines());
    for row in lines.filter_map(|line| line.strip_prefix("| ")).filter(|row| !row.starts_with("what |")) {
        let (start, constants) = expected.next().unwrap_or_else(|| panic!("add this row's constants here: {row}"));
        assert!(row.starts_with(start), "expected the row of {start}, and found: {row}");
        assert_eq!(numbers(row.split('|').nth(1).unwrap()), constants, "{row}");
    }
    assert_eq!(expected.next(), None, "the page lacks this row");

    let (_, expensive) = page.split_once("These reads count as expensive").unwrap();
    assert_eq!(
        numbers(expensive),
        ["SHORT_PAGE", "HIGH_RATE", "MODERATE_RATE", "SHARE"].map(|name| value(KIT, "bulk", name))
    );
}
