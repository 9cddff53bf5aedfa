//! HTTP request bodies of both surfaces, as front ends, order servers and catalogs read them.

use catalog_model::{
    Buyer, CommandId, Existing, GuardedLine, Line, MAX_BUYER_TEXT, MAX_HOLD_SECONDS, MAX_LINES, MAX_NUMBER, MAX_TITLE,
    MAX_TOPIC,
    v2::{
        Action, Cancellation, CountRow, ItemPatch, LineTerms, MAX_GRACE_SECONDS, MAX_REASON, MAX_WAIT_SECONDS, NewHold,
        NewItem, ProfilePatch, Purchase, Refund, Return, SkuLine, StockCount, Wait,
    },
};
use fuzzing::{frugal, fuzz, paid_by, spoil, spoilings};
use http_api::{
    body::MAX_BODY,
    compat::{Operation, error_body, parse_post},
    items::{parse_change, parse_count, parse_counts, parse_import, parse_new_item},
    json::ItemChange,
    selling::{parse_cancellation, parse_extension, parse_hold, parse_purchase, parse_refund, parse_return},
};
use proptest::{collection::vec, prelude::*, sample::Index};
use serde_json::{Value, json};

const JSON: Option<&str> = Some("application/json");
/// The order or hold in the path.
const ID: CommandId = CommandId(7);
const KEYS: [&str; 31] = [
    "amount",
    "line",
    "parts",
    "sku",
    "options",
    "attributes",
    "on_sale",
    "item_number",
    "quantity",
    "cost",
    "topic",
    "title",
    "add_quantity",
    "lines",
    "items",
    "existing",
    "other",
    "per_customer",
    "customer",
    "note",
    "seconds",
    "replaces",
    "grace_seconds",
    "restock",
    "unless_bought",
    "counts",
    "on_hand",
    "if_on_hand",
    "overwrite",
    "end_holds",
    "reason",
];
const VALUES: [&str; 26] = [
    "{\"a\": null}",
    "[{\"sku\": \"A\", \"quantity\": 2}]",
    "1",
    "0",
    "-1",
    "-0",
    "9007199254740992",
    "9007199254740993",
    "-9007199254740992",
    "18446744073709551616",
    "1e400",
    "1.0",
    "9007199254740991.0",
    "[{\"item_number\": 1, \"on_hand\": -1}]",
    "true",
    "null",
    "\"1\"",
    "\"-7\"",
    "\"\"",
    "\"\\ud800\"",
    "\"\\u0000 \\\" \u{e9}\"",
    "[{\"item_number\": 1, \"quantity\": 2}]",
    "[[1, 2]]",
    "[{\"item_number\": 1, \"title\": \"\", \"topic\": \"t\", \"cost\": 1, \"quantity\": 1.5}]",
    "\"update\"",
    "{}",
];

/// Objects that look like bodies, and others.
fn objects() -> impl Strategy<Value = String> {
    let member = (any::<Index>(), any::<Index>())
        .prop_map(|(key, value)| format!("\"{}\": {}", key.get(&KEYS), value.get(&VALUES)));
    prop_oneof![
        8 => vec(member, 0..5).prop_map(|members| format!("{{{}}}", members.join(", "))),
        1 => (1..3000_usize).prop_map(|depth| "[".repeat(depth)),
        1 => (1..3000_usize).prop_map(|depth| format!("{{\"lines\": {}", "[{\"lines\":".repeat(depth))),
        1 => (0..=MAX_BODY + 1).prop_map(|length| format!("{{\"topic\": \"{}\"}}", "x".repeat(length))),
    ]
}

fn numbers() -> impl Strategy<Value = u64> {
    prop_oneof![1..=MAX_NUMBER, 1..10_u64, Just(MAX_NUMBER)]
}

fn texts(max: usize) -> impl Strategy<Value = String> {
    vec(any::<char>(), 1..40).prop_map(move |letters| {
        let mut text: String = letters.into_iter().collect();
        while text.len() > max {
            text.pop();
        }
        text
    })
}

fn operations() -> impl Strategy<Value = Operation> {
    let limit = MAX_NUMBER as i64;
    prop_oneof![
        texts(MAX_TOPIC).prop_map(Operation::Search),
        numbers().prop_map(Operation::Lookup),
        numbers().prop_map(Operation::Quantity),
        numbers().prop_map(Operation::Buy),
        (numbers(), 0..=MAX_NUMBER).prop_map(|(item, cost)| Operation::SetCost(item, cost)),
        (numbers(), -limit..=limit).prop_map(|(item, delta)| Operation::ChangeStock(item, delta)),
    ]
}

/// The path and the body of an operation.
fn said(operation: &Operation) -> (&'static str, Value) {
    match operation {
        Operation::Search(topic) => ("/search/", json!({ "topic": topic })),
        Operation::Lookup(item) => ("/lookup/", json!({ "item_number": item })),
        Operation::Quantity(item) => ("/get_quantity", json!({ "item_number": item })),
        Operation::Buy(item) => ("/buy/", json!({ "item_number": item.to_string() })),
        Operation::SetCost(item, cost) => ("/update_c/", json!({ "item_number": item, "cost": cost })),
        Operation::ChangeStock(item, delta) => ("/update_q", json!({ "item_number": item, "quantity": delta })),
        other => panic!("{other:?} is never posted"),
    }
}

/// A body: a valid one with changes, or another object.
fn body(good: &Value, other: Option<String>, spoilings: &[fuzzing::Spoiling]) -> Vec<u8> {
    spoil(other.unwrap_or_else(|| good.to_string()).into_bytes(), spoilings)
}

#[test]
fn the_compatible_surface() {
    let paths = ["/search", "/lookup/", "/get_quantity/", "/buy", "/update_c", "/update_q/"];
    let inputs = (operations(), any::<Index>(), prop::option::of(objects()), spoilings());
    fuzz("bodies of the compatible surface", inputs, |(good, path, other, spoilings)| {
        let path = *path.get(&paths);
        let (own, value) = said(&good);
        assert_eq!(parse_post(own, JSON, value.to_string().as_bytes()), Some(Ok(good)));
        let body = body(&value, other, &spoilings);
        match frugal(paid_by(body.len()), || parse_post(path, JSON, &body)).expect("it is posted to") {
            Ok(understood) => {
                let (path, value) = said(&understood);
                assert_eq!(parse_post(path, JSON, value.to_string().as_bytes()), Some(Ok(understood)));
            }
            Err(refused) => {
                assert!(matches!(refused.status, 400 | 413), "{refused:?}");
                let said: Value = serde_json::from_slice(&error_body(&refused.message)).expect("JSON");
                assert!(said.is_object());
            }
        }
    });
}

/// Removes absent members, and adds the limit, for which null has a meaning.
fn object(mut value: Value, per_customer: Option<Option<u64>>) -> Value {
    value.as_object_mut().expect("an object").retain(|_, value| !value.is_null());
    if let Some(limit) = per_customer {
        value["per_customer"] = json!(limit);
    }
    value
}

fn with_profile(mut value: Value, profile: Option<&ProfilePatch>) -> Value {
    if let Some(Value::Object(members)) = profile.map(|profile| json!(ItemChange::default().with_profile(profile))) {
        value.as_object_mut().expect("an object").extend(members);
    }
    value
}

fn of_item(item: &NewItem) -> Value {
    let members = json!({
        "item_number": item.item_number, "quantity": item.quantity, "cost": (!item.keep_cost).then_some(item.cost),
        "title": (!item.keep_title).then_some(&item.title), "topic": (!item.keep_topic).then_some(&item.topic),
    });
    with_profile(object(members, item.per_customer), item.profile.as_deref())
}

fn of_lines(mut numbered: Value, by_sku: &[SkuLine]) -> Value {
    let line = |SkuLine { sku, quantity, max_unit_cost, .. }: &SkuLine| {
        object(json!({ "sku": sku, "quantity": quantity, "max_unit_cost": max_unit_cost }), None)
    };
    numbered.as_array_mut().expect("an array").extend(by_sku.iter().map(line));
    if numbered == json!([]) { Value::Null } else { numbered }
}

/// The lines of a purchase in the order of their request.
fn of_purchase(purchase: &Purchase) -> Value {
    let sorted = of_lines(json!(purchase.lines), &purchase.sku_lines);
    let mut lines = sorted.clone();
    for (at, line) in sorted.as_array().expect("an array").iter().enumerate() {
        let position = purchase.positions.get(at).map_or(at, |position| usize::from(*position));
        lines[position] = line.clone();
        if let Some(terms) = purchase.line_terms.get(at) {
            lines[position]["id"] = json!(terms.id);
            lines[position]["total"] = json!(terms.total);
        }
    }
    lines
}

/// The body for an action, without absent fields.
fn of_action(action: &Action) -> Value {
    let value = match action {
        Action::AddItem(item) => return of_item(item),
        Action::ChangeItem(ItemPatch { title, topic, cost, add_quantity, per_customer, profile, .. }) => {
            let value = object(
                json!({ "title": title, "topic": topic, "cost": cost, "add_quantity": add_quantity }),
                *per_customer,
            );
            return with_profile(value, profile.as_deref());
        }
        Action::ImportItems { items, existing } => {
            json!({ "items": Value::from_iter(items.iter().map(of_item)), "existing": existing })
        }
        Action::Buy(purchase @ Purchase { buyer, discount, .. }) => {
            let lines = of_purchase(purchase);
            json!({ "lines": lines, "discount": discount, "customer": buyer.customer, "note": buyer.note })
        }
        Action::Hold(NewHold { purchase, seconds, replaces, grace_seconds, wait, .. }) => {
            let lines = of_purchase(purchase);
            let buyer = &purchase.buyer;
            json!({
                "lines": lines, "customer": buyer.customer, "note": buyer.note, "seconds": seconds,
                "replaces": replaces.map(|id| id.to_string()), "grace_seconds": grace_seconds,
                "wait": wait.is_some(), "claim_seconds": wait.map(|wait| wait.claim_seconds),
                "wait_seconds": wait.and_then(|wait| wait.wait_seconds),
            })
        }
        Action::ExtendHold { seconds, .. } => json!({ "seconds": seconds }),
        Action::Return(Return { lines, sku_lines, restock, states_restock, .. }) => {
            let restock = (*states_restock || !restock).then_some(restock);
            json!({ "lines": of_lines(json!(lines), sku_lines), "restock": restock })
        }
        Action::Refund(refund) => json!({ "amount": refund.amount, "line": refund.line, "reason": refund.reason }),
        Action::Cancel(cancellation) => json!({ "unless_bought": cancellation.unless_bought }),
        Action::CountStock(StockCount { rows, end_holds, reason, .. }) => {
            let row = |row: &CountRow| {
                json!({
                    "item_number": row.item_number, "on_hand": row.on_hand, "if_on_hand": row.if_on_hand,
                    "overwrite": row.overwrite.then_some(true),
                })
            };
            json!({ "counts": Value::from_iter(rows.iter().map(row)), "end_holds": end_holds, "reason": reason })
        }
        other => panic!("{other:?} has no body"),
    };
    object(value, None)
}

/// Valid actions of one kind are understood. Changed ones are refused, or understood the same way when written again.
fn v1(
    target: &str,
    good: impl Strategy<Value = Action>,
    read: impl Fn(&[u8]) -> Result<Action, http_api::problem::Problem>,
) {
    v1_with(target, good, of_action, read);
}

/// As [`v1`], for an action that has a second kind of body.
fn v1_with(
    target: &str,
    good: impl Strategy<Value = Action>,
    of_action: impl Fn(&Action) -> Value,
    read: impl Fn(&[u8]) -> Result<Action, http_api::problem::Problem>,
) {
    fuzz(target, (good, prop::option::of(objects()), spoilings()), |(good, other, spoilings)| {
        let value = of_action(&good);
        assert_eq!(read(value.to_string().as_bytes()), Ok(good));
        let body = body(&value, other, &spoilings);
        match frugal(paid_by(body.len()), || read(&body)) {
            Ok(understood) => assert_eq!(read(of_action(&understood).to_string().as_bytes()), Ok(understood)),
            Err(problem) => {
                assert!(matches!(problem.status, 400 | 413 | 422), "{problem:?}");
                assert!(problem.detail.len() < 2000 && serde_json::from_slice::<Value>(&problem.body()).is_ok());
            }
        }
    });
}

fn items(
    number: impl Strategy<Value = Option<u64>>,
    limit: impl Strategy<Value = Option<Option<u64>>>,
) -> impl Strategy<Value = NewItem> {
    let item = (
        number,
        texts(MAX_TITLE),
        texts(MAX_TOPIC),
        0..=MAX_NUMBER,
        0..=MAX_NUMBER,
        limit,
        prop::option::of(profiles()),
    );
    item.prop_map(|(item_number, title, topic, cost, quantity, limit, profile)| {
        let mut item = NewItem::new(item_number, title.into(), topic.into(), cost, quantity);
        (item.per_customer, item.profile) = (limit, profile);
        item
    })
}

/// With one option at most, because a [`Value`] does not keep the order of several.
fn profiles() -> impl Strategy<Value = Box<ProfilePatch>> {
    let text = || texts(40).prop_map(std::sync::Arc::<str>::from);
    let attributes = prop::collection::btree_map(text(), prop::option::of(text()), 0..4).prop_map(Vec::from_iter);
    let members = (
        prop::option::of(text()).prop_map(Some),
        prop::option::of(vec((text(), text()), 0..2)),
        attributes,
        any::<Option<bool>>(),
    );
    members.prop_map(|members| {
        let mut patch = ProfilePatch::default();
        (patch.sku, patch.options, patch.attributes, patch.on_sale) = members;
        Box::new(patch)
    })
}

fn limits() -> impl Strategy<Value = Option<Option<u64>>> {
    prop::option::of(prop::option::of(numbers()))
}

#[test]
fn new_items() {
    let good = items(prop::option::of(numbers()), prop::option::of(numbers().prop_map(Some)));
    v1("bodies of new items", good.prop_map(Action::AddItem), parse_new_item);
}

#[test]
fn imports() {
    let existing = prop::sample::select(vec![Existing::Refuse, Existing::Keep, Existing::Update]);
    let good = (vec(items(numbers().prop_map(Some), limits()), 1..5), existing).prop_map(|(mut items, existing)| {
        items.sort_by_key(|item| item.item_number);
        items.dedup_by_key(|item| item.item_number);
        Action::ImportItems { items, existing }
    });
    v1("bodies of imports", good, parse_import);
}

#[test]
fn changes() {
    let limit = MAX_NUMBER as i64;
    let text = |max| prop::option::of(texts(max).prop_map(Into::into));
    let change =
        (text(MAX_TITLE), text(MAX_TOPIC), prop::option::of(0..=MAX_NUMBER), (-limit..=limit).prop_map(Some), limits());
    let good = change.prop_map(|change| {
        let mut patch = ItemPatch::new(3);
        (patch.title, patch.topic, patch.cost, patch.add_quantity, patch.per_customer) = change;
        Action::ChangeItem(patch)
    });
    v1("bodies of changes", good, |body| parse_change(3, None, body));
}

fn lines() -> impl Strategy<Value = Line> {
    // Lines of the same item may add up to too many units. Such orders are refused.
    (numbers(), 1..=MAX_NUMBER / MAX_LINES as u64).prop_map(|(item_number, quantity)| Line { item_number, quantity })
}

fn purchases() -> impl Strategy<Value = Purchase> {
    let line =
        (lines(), prop::option::of(0..=MAX_NUMBER)).prop_map(|(Line { item_number, quantity }, max_unit_cost)| {
            GuardedLine { item_number, quantity, max_unit_cost }
        });
    let text = || prop::option::of(texts(MAX_BUYER_TEXT).prop_map(Into::into));
    let by_sku = (texts(40), numbers()).prop_map(|(sku, quantity)| SkuLine::new(sku.into(), quantity, None));
    (vec(line, 1..6), vec(by_sku, 0..3), text(), text()).prop_map(|(lines, sku_lines, customer, note)| {
        let mut purchase = Purchase::new(lines, Buyer { customer, note });
        purchase.sku_lines = sku_lines;
        purchase
    })
}

#[test]
fn orders() {
    v1("bodies of orders", purchases().prop_map(Action::Buy), |body| parse_purchase(JSON, body));
}

#[test]
fn baskets() {
    let good = (purchases(), texts(40), numbers(), prop::option::of(numbers())).prop_map(
        |(mut purchase, id, total, discount)| {
            let count = purchase.lines.len() + purchase.sku_lines.len();
            purchase.line_terms = vec![LineTerms::default(); count];
            purchase.line_terms[0].id = Some(format!("#{id}").into());
            purchase.line_terms[count - 1].total = Some(total);
            purchase.discount = discount;
            if !purchase.sku_lines.is_empty() {
                // The request has the lines by SKU first.
                purchase.positions = (0..=u8::MAX).take(count).collect();
                purchase.positions.rotate_left(purchase.sku_lines.len());
            }
            Action::Buy(purchase)
        },
    );
    v1("bodies of baskets", good, |body| parse_purchase(JSON, body));
}

#[test]
fn refunds() {
    let good = (numbers(), prop::option::of(texts(40))).prop_map(|(amount, line)| {
        let mut refund = Refund::new(ID, amount);
        refund.line = line.map(Into::into);
        Action::Refund(refund)
    });
    v1("bodies of refunds", good, |body| parse_refund(ID, JSON, body));
}

#[test]
fn holds() {
    let options = (prop::option::of(any::<u128>().prop_map(CommandId)), prop::option::of(0..=MAX_GRACE_SECONDS));
    let good = (purchases(), 1..=MAX_HOLD_SECONDS, options).prop_map(|(purchase, seconds, options)| {
        let mut hold = NewHold::new(purchase, seconds);
        (hold.replaces, hold.grace_seconds) = options;
        Action::Hold(hold)
    });
    v1("bodies of holds", good, |body| parse_hold(JSON, body));
}

#[test]
fn places() {
    let times = (1..=MAX_HOLD_SECONDS, prop::option::of(1..=MAX_WAIT_SECONDS));
    let good = (purchases(), times).prop_map(|(mut purchase, (claim_seconds, wait_seconds))| {
        purchase.lines.truncate(1);
        purchase.sku_lines.truncate(1 - purchase.lines.len());
        purchase.buyer.customer.get_or_insert_with(|| "ada".into());
        let mut hold = NewHold::new(purchase, 600);
        hold.wait = Some(Wait::new(claim_seconds, wait_seconds));
        Action::Hold(hold)
    });
    v1("bodies of places", good, |body| parse_hold(JSON, body));
}

#[test]
fn extensions() {
    let good = (1..=MAX_HOLD_SECONDS).prop_map(|seconds| Action::ExtendHold { hold: ID, seconds });
    v1("bodies of extensions", good, |body| parse_extension(ID, JSON, body));
}

#[test]
fn returns() {
    let good = (vec(lines(), 0..6), any::<Option<bool>>()).prop_map(|(lines, restock)| {
        let mut units = Return::new(ID, lines, restock.unwrap_or(true));
        units.states_restock = restock == Some(true);
        Action::Return(units)
    });
    v1("bodies of returns", good, |body| parse_return(ID, JSON, body));
}

#[test]
fn cancellations() {
    let good = any::<bool>().prop_map(|unless_bought| {
        let mut cancellation = Cancellation::new(ID);
        cancellation.unless_bought = unless_bought;
        Action::Cancel(cancellation)
    });
    v1("bodies of cancellations", good, |body| parse_cancellation(ID, body));
}

fn counts(numbers: impl Strategy<Value = u64>, max_rows: usize) -> impl Strategy<Value = Action> {
    let rows = prop::collection::btree_map(numbers, (0..=MAX_NUMBER, prop::option::of(0..=MAX_NUMBER)), 1..=max_rows);
    (rows, any::<bool>(), prop::option::of(texts(MAX_REASON))).prop_map(|(rows, end_holds, reason)| {
        let rows = rows.into_iter().map(|(item_number, (on_hand, if_on_hand))| {
            let mut row = CountRow::new(item_number, on_hand);
            row.if_on_hand = if_on_hand;
            row.overwrite = if_on_hand.is_none() && on_hand.is_multiple_of(2);
            row
        });
        let mut count = StockCount::new(rows.collect());
        (count.end_holds, count.reason) = (end_holds, reason.map(Into::into));
        Action::CountStock(count)
    })
}

#[test]
fn single_counts() {
    let of_count = |action: &Action| {
        let Action::CountStock(StockCount { rows, end_holds, reason, .. }) = action else {
            panic!("{action:?} is no count")
        };
        json!({
            "on_hand": rows[0].on_hand, "if_on_hand": rows[0].if_on_hand,
            "overwrite": rows[0].overwrite.then_some(true), "end_holds": end_holds, "reason": reason,
        })
    };
    v1_with("bodies of counts", counts(Just(3), 1), of_count, |body| parse_count(3, body));
}

#[test]
fn batches_of_counts() {
    v1("bodies of count batches", counts(numbers(), 5), parse_counts);
}
