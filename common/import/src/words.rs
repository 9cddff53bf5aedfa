//! Describes an import plan to the user.

use catalog_model::v2::{Location, NewItem, NewPart, Profile};
use http_api::{json::PreviewChange, time::rfc3339};
use item_files::{Access, Count, ITEM_FIELDS, Notes, Plan, Receipt, StoredItem, escaped, plain_fields, write_parts};
use money::Currency;

/// The notes and warnings of a plan. Those about skipped rows list at most `most` each.
pub fn notes_of(plan: &Plan<'_>, most: usize) -> Notes {
    let mut notes = plan.notes.clone();
    plan.bad_rows.warn(most, &mut notes);
    for (rows, what) in [
        (&plan.repeated_skus, "rows that come in without their SKU, because another item has it"),
        (&plan.unknown, "rows that were skipped, because no item has their key"),
    ] {
        rows.iter().for_each(|(line, key)| _ = notes.list(true, what, *line, most, || format!("{key:?}")));
    }
    notes
}

/// Adds the note for a location that an import adds, or for `main` if the import changes its `sells` setting.
pub(crate) fn note_location(Location { code, name, sells, .. }: &Location, notes: &mut Notes) {
    if **code == *catalog_model::v2::MAIN {
        notes.caution(format!("main sells {} from now on, as in the file", sells.name()));
    } else {
        notes.say(format!("new location: {code} ({name:?}), which sells {}", sells.name()));
    }
}

/// Formats a price, in minor units if the store has no currency.
pub fn price_in(currency: Option<Currency>, cost: u64) -> String {
    currency.map_or_else(|| cost.to_string(), |currency| currency.format(cost))
}

/// Puts a text from the user in quotes, and escapes its control characters.
pub fn quoted(text: &str) -> String {
    format!("\"{}\"", escaped(text))
}

fn patched(before: &Profile, row: &NewItem) -> Profile {
    row.profile.as_ref().map_or_else(|| before.clone(), |patch| before.patched(patch))
}

fn new_parts(row: &NewItem) -> Option<&[NewPart]> {
    row.profile.as_ref()?.parts.as_deref()
}

fn listed(parts: &[NewPart]) -> String {
    if parts.is_empty() { "none".to_owned() } else { escaped(&write_parts(parts)) }
}

/// Describes a new item: its price, stock and other settings.
pub fn addition(row: &NewItem, currency: Option<Currency>) -> String {
    let profile = patched(&Profile::default(), row);
    let stock = match new_parts(row) {
        Some(parts) => format!("a kit of {}", listed(parts)),
        None if profile.untracked => "not tracked".to_owned(),
        None => format!("{} in stock", row.quantity),
    };
    let mut parts = vec![price_in(currency, row.cost), stock];
    parts.extend(row.elsewhere.iter().map(|(code, units)| format!("{units} at {code}")));
    parts.extend(profile.sku.as_ref().map(|sku| format!("SKU {}", quoted(sku))));
    parts.extend(profile.off_sale.then(|| "not on sale".to_owned()));
    parts.extend(
        plain_fields().filter_map(|field| Some(format!("{} {}", field.term, escaped(&field.describe(&profile)?)))),
    );
    parts.extend(profile.opens_at_ms.map(|at_ms| format!("opens {}", rfc3339(at_ms))));
    parts.join(", ")
}

/// Describes how a delivery changes an item's stock.
pub fn receipt(Receipt { item, location, units, .. }: &Receipt<'_>) -> String {
    let place = location.as_ref().map_or_else(String::new, |code| format!(" at {code}"));
    format!("{units} added to {} on the shelf{place}", item.units(location.as_deref(), true))
}

/// Describes how the stock of an item changes at a location.
pub fn stock_change(location: Option<&str>, before: u64, after: u64) -> PreviewChange {
    let field = location.map_or_else(|| "stock".to_owned(), |code| format!("stock at {code}"));
    PreviewChange { field, from: before.to_string(), to: after.to_string() }
}

pub fn count(Count { on_hand, stored, location, starts_tracking, .. }: &Count<'_>) -> PreviewChange {
    let mut change = stock_change(location.as_deref(), *stored, *on_hand);
    change.to.extend(starts_tracking.then_some(", tracked from now on"));
    change
}

/// Joins changes into one line.
pub fn joined(changes: &[PreviewChange]) -> String {
    let texts: Vec<_> =
        changes.iter().map(|PreviewChange { field, from, to }| format!("{field} {from} -> {to}")).collect();
    texts.join(", ")
}

/// Describes the changes that `row` makes to an existing item.
pub fn changes(item: &StoredItem, row: &NewItem, currency: Option<Currency>) -> Vec<PreviewChange> {
    let text = |text: Option<&str>| text.map_or_else(|| "none".to_owned(), quoted);
    let describe = |title: &str, topic: &str, cost, limit: Option<u64>, profile: &Profile| {
        let fields = ITEM_FIELDS.iter().map(|field| match field.access {
            Access::Text { get, .. } => (field.name, text(get(profile).as_deref())),
            Access::Switch { get, .. } => (field.name, if get(profile) { "yes" } else { "no" }.to_owned()),
        });
        let first = [
            ("title", text(Some(title))),
            ("category", text(Some(topic))),
            ("price", price_in(currency, cost)),
            ("limit", limit.map_or_else(|| text(None), |units| units.to_string())),
        ];
        let last = [
            ("options", format!("{:?}", profile.options)),
            ("opens", profile.opens_at_ms.map_or_else(|| text(None), rfc3339)),
        ];
        let words = |name: &str| name.replace('_', " ").replace("sku", "SKU");
        first.into_iter().chain(fields).chain(last).map(|(name, value)| (words(name), value)).collect::<Vec<_>>()
    };
    let before = describe(&item.title, &item.topic, item.cost, item.per_customer, &item.profile);
    let limit = row.per_customer.unwrap_or(item.per_customer);
    let after = describe(&row.title, &row.topic, row.cost, limit, &patched(&item.profile, row));
    let differing = before.into_iter().zip(after).filter(|(old, new)| old != new);
    let changed = differing.map(|((field, from), (_, to))| PreviewChange { field, from, to });
    let start = |value: Option<&str>| text(value.map(|value| value.chars().take(40).collect::<String>()).as_deref());
    let attributes = row.profile.iter().flat_map(|patch| &patch.attributes).map(|(name, value)| {
        let old = item.profile.attributes.iter().find(|(other, _)| other == name).map(|(_, value)| &**value);
        PreviewChange { field: format!("attribute {name:?}"), from: start(old), to: start(value.as_deref()) }
    });
    let parts = new_parts(row).map(|parts| PreviewChange {
        field: "parts".to_owned(),
        from: listed(&item.parts()),
        to: listed(parts),
    });
    changed.chain(parts).chain(attributes).collect()
}
