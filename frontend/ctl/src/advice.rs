//! What to do after a refusal, in terms of this program. The store's own sentence speaks of HTTP, or names no next step.

use std::fmt::Display;

use catalog_model::v2::Cursor;
use serde_json::Value;

use crate::{cli::Units, output::local_time, problem::Problem};

/// The store's advice names fields of requests.
const OPTIONS: [(&str, &str); 7] = [
    ("send arrived", "give --arrived"),
    ("send unshipped", "give --shipped or --unshipped"),
    ("send missing", "give --missing yes or no"),
    ("send accept_shortage", "give --accept-shortage"),
    ("check returned_total, and send line", "check the returned total, and give line:ID"),
    ("with add_quantity", "with catalogctl add-stock"),
    ("look at the orders that are not ready", "see catalogctl orders --waiting"),
];

/// A sentence of the store, with the options of this program.
pub fn with_options(detail: &str) -> String {
    OPTIONS.iter().fold(detail.to_owned(), |text, (field, option)| text.replace(field, option))
}

/// What is wrong, and the next step.
pub fn of(problem: &Problem) -> String {
    let field = |name: &str| problem.fields.get(name).map(plain).unwrap_or_default();
    let detail = &problem.detail;
    let item = field("item_number");
    match problem.code.as_str() {
        "price-changed" => {
            let cost = field("cost");
            let most = field("max_unit_cost");
            format!(
                "item {item} costs {cost}, more than {most}, and nothing was done: to accept that, run it again with \
                 {item}@{cost}, and with a new --key if you gave one"
            )
        }
        // These are about a part. A kit has no waiting list to join.
        "out-of-stock" | "no-such-item" if problem.fields["kit"].is_u64() && !item.is_empty() => {
            format!("{detail}; catalogctl show {} lists the parts", field("kit"))
        }
        "not-open" if problem.fields["kit"].is_u64() => format!(
            "the sale of item {item}, a part of kit {}, opens at {}: catalogctl open {item} opens it now",
            field("kit"),
            local_time(&field("opens_at"))
        ),
        "item-is-kit" if !item.is_empty() => format!(
            "item {item} is a kit, which has no stock of its own, and nothing was done: run this for its parts, which \
             catalogctl show {item} lists"
        ),
        "cannot-be-kit" if problem.fields["kit"].is_u64() => format!("{detail}; see catalogctl show {}", field("kit")),
        "cannot-be-kit" | "cannot-be-part" if !item.is_empty() => format!("{detail}; see catalogctl show {item}"),
        "discount-too-large" => format!(
            "the lines cost only {} in minor units, and nothing was done: give at most that as --discount, and a new \
             --key if you gave one",
            field("left")
        ),
        "request-blocked" => format!("{detail}. catalogctl status lists the blocked requests"),
        "refund-too-large" => format!("{detail}, in minor units, with a new --key if you gave one"),
        "no-such-line" => format!("{detail}; see catalogctl orders ORDER"),
        "price-unclear" => format!(
            "item {item} was sold at different prices, and nothing was done: find its line with catalogctl orders \
             ORDER, and give line:ID in place of the item, or line:ID part={item} for a part of a kit, with a new \
             --key if you gave one"
        ),
        "no-such-item" if problem.fields["sku"].is_string() => unknown_sku(&field("sku")),
        "not-on-sale" => format!("{detail}: catalogctl change {item} --on-sale yes puts it on sale"),
        "out-of-stock" if is_worth_waiting(problem) => {
            format!("{detail}: held units may come back, and catalogctl hold --wait joins the list for them")
        }
        "not-open" => format!(
            "the sale of item {item} opens at {}: catalogctl hold --wait joins its list, and catalogctl open {item} opens it now",
            local_time(&field("opens_at"))
        ),
        "already-waiting" => format!("{detail}; see catalogctl holds --state waiting --item {item} --customer NAME"),
        "still-waiting" => "this place has no units yet: catalogctl holds ID --follow waits for its turn".to_owned(),
        "not-served" => "this place ended without units: catalogctl holds ID says why".to_owned(),
        "sale-running" => format!("{detail}; see catalogctl waiting-list {item}"),
        "customer-needed" => format!("item {item} has a limit for each customer: name the buyer with --customer"),
        "limit-reached" => format!("{detail}; catalogctl limit {item} none ends the limit"),
        "cancelled" => "it was cancelled before it arrived, and nothing was done: use a new --key".to_owned(),
        "below-held" => format!(
            "item {item}: {} units are held, more than the {} counted: wait for the holds to end, or end the newest ones \
             with --end-holds, and with a new --key if you gave one; --accept-shortage records the missing units as owed",
            field("held"),
            field("on_hand")
        ),
        "stock-changed" if problem.fields["on_shelf"].is_u64() => detail.clone(),
        "location-needed" => format!(
            "item {item} has units outside main, and nothing was done: say with --location where you counted"
        ),
        "delivery-unclear" => format!(
            "item {item} has {} promised, and nothing was done: say with --arrived yes or no whether this delivery is of those, \
             and use a new --key if you gave one",
            field("promised")
        ),
        "count-unclear" if problem.fields["promised"].is_u64() => format!(
            "item {item} has {} promised, and nothing was done: count the shelf, with set-stock --on-shelf or import --count on-shelf",
            field("promised")
        ),
        "returns-changed" => format!(
            "the order has {} taken back, which differs from --if-returned, and nothing was done: see catalogctl orders",
            field("returned")
        ),
        "shipments-changed" => format!(
            "the order has {} shipped, which differs from --if-shipped, and nothing was done: see catalogctl shipment list",
            field("shipped")
        ),
        "order-of-channel" => format!("{detail} with catalogctl channel report"),
        "count-unclear" => format!(
            "item {item} has {} sold and not shipped, and nothing was done: say whether your count includes them, with set-stock \
             --on-shelf or --without-committed, or import --count, and with a new --key if you gave one",
            field("committed")
        ),
        "cancellation-unclear" => format!(
            "the order has {} shipped, and nothing was done: add --restock-shipped yes if they are back on the shelf, or no",
            field("shipped")
        ),
        "no-such-shipment" => "the order has no such shipment: see catalogctl shipment list ORDER".to_owned(),
        "below-committed" => {
            let orders: Vec<_> = problem.fields["orders"].as_array().into_iter().flatten().map(plain).collect();
            format!("{}; see catalogctl orders --fulfilment unshipped --item {item}\n{}", with_options(detail), orders.join("\n"))
        }
        "no-such-location" => format!("there is no location {}: see catalogctl location", field("location")),
        "cannot-fill" => "no single location has all lines: leave out --no-split, and use a new --key if you gave one".to_owned(),
        "shipments-off" => "the shop has no shipments: catalogctl shop --shipments yes turns them on for new orders".to_owned(),
        "units-committed" => format!("{detail}: see catalogctl orders --fulfilment unshipped"),
        "stock-changed" => stock_changed(item, field("on_hand")),
        "no-such-hold" if problem.flag("cancelled") => {
            "the hold was cancelled, and its id is blocked: make a new hold with a new key".to_owned()
        }
        "no-such-hold" if problem.flag("released") => {
            "the hold was released or replaced, or a stock count or withdrawal ended it: see catalogctl holds"
                .to_owned()
        }
        "no-such-hold" if problem.flag("ended") => {
            "the hold has ended: make a new one, or use catalogctl buy --hold while its units are in stock".to_owned()
        }
        "no-such-hold" if problem.fields["order"].is_string() => {
            format!("the hold was bought: see catalogctl orders {}", field("order"))
        }
        "no-such-hold" => {
            "no such hold was found: the id is wrong, or the hold is over; see catalogctl holds".to_owned()
        }
        "no-such-order" if problem.flag("cancelled") => {
            "the order was cancelled before it was placed, and its id is blocked".to_owned()
        }
        "already-bought" => {
            format!("it was bought already, and is left as it is: see catalogctl orders {}", field("order"))
        }
        "no-such-order" => format!("{detail}: see catalogctl orders"),
        "cursor-gone" if field("resume_after") == Cursor::START.to_string() => {
            "the journal has no entry with this cursor, which may be from another store or another restore: discard all that you \
             read, and start from the beginning, without --after"
                .to_owned()
        }
        "cursor-gone" => format!(
            "the journal has no entry with this cursor, as after a restore from a backup: discard what you read after {0}, \
             and continue with --after {0}",
            field("resume_after")
        ),
        "token-needed" => {
            format!(
                "this needs a valid token that may {}: give one in CATALOG_STORE_TOKEN, or with --token",
                field("right")
            )
        }
        "not-permitted" => format!("{detail}: the operator makes one with catalogctl token add"),
        _ if problem.is_from_old_server() => format!(
            "the front end is too old for this request ({detail}): upgrade the servers, then run catalogctl upgrade finish"
        ),
        _ if problem.status == 409 => with_options(detail),
        _ => detail.clone(),
    }
}

fn is_worth_waiting(problem: &Problem) -> bool {
    let [wanted, left, held] = ["wanted", "left", "held"].map(|name| problem.fields[name].as_u64().unwrap_or(0));
    held > 0 && wanted <= left.saturating_add(held)
}

/// The refusal of a SKU that no item has.
pub fn unknown_sku(sku: &str) -> String {
    if sku.starts_with("sku:") {
        return format!("there is no item with the SKU {sku:?}: leave out that sku:, as in --parts '6 x CAN'");
    }
    let step =
        match sku.match_indices(['x', ':', '@']).map(|(at, _)| &sku[at..]).find(|end| Units::parse(end).is_some()) {
            Some(units) => format!("if {units} is not part of it, give that as a separate argument"),
            None => "case and spaces matter; see catalogctl list --on-sale any".to_owned(),
        };
    format!("there is no item with the SKU {sku:?}: {step}")
}

/// The refusal of a count with `--if-on-hand`.
pub fn stock_changed(item_number: impl Display, on_hand: impl Display) -> String {
    format!("item {item_number} has {on_hand} units on hand, which differs from --if-on-hand: count again")
}

/// A field as text, without quotes.
fn plain(value: &Value) -> String {
    value.as_str().map_or_else(|| value.to_string(), str::to_owned)
}
