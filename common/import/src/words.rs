//! Describes an import plan to the user.

use catalog_model::v2::{Location, NewItem, NewPart, Profile};
use http_api::time::rfc3339;
use item_files::{Access, Faults, ITEM_FIELDS, Plan, Receipt, StoredItem, WARNING, escaped, plain_fields, write_parts};

/// The numbers of items that a plan adds, updates, and leaves unchanged, in that order.
pub fn sums(plan: &Plan<'_>) -> [u64; 3] {
    let added = plan.steps.iter().filter(|step| step.before.is_none()).count() as u64;
    [added, plan.steps.len() as u64 - added + plan.only_counted, plan.kept]
}

/// The notes and warnings of a plan. Each lists at most `most` rows, and `rest` is appended to tell the user where to
/// find the other rows.
pub fn notes_of(plan: &Plan<'_>, most: usize, rest: &str) -> Vec<String> {
    let mut notes = plan.notes.clone();
    notes.extend(note_of_price_changes(plan.changed_prices()));
    notes.extend(plan.bad_rows.warning(most));
    for (rows, what) in [
        (&plan.repeated_skus, "rows that come in without their SKU, because another item has it"),
        (&plan.unknown, "rows that were skipped, because no item has their key"),
    ] {
        let mut text = format!("{WARNING}{what}: {}", rows.len());
        text.extend(
            rows.iter().take(most).map(|(line, key)| format!("\n  line {}: {key:?}", plan.places().line(*line))),
        );
        if rows.len() > most {
            text += &format!("\n  ... and {} more{rest}", rows.len() - most);
        }
        notes.extend((!rows.is_empty()).then_some(text));
    }
    notes
}

pub fn note_of_price_changes(count: u64) -> Option<String> {
    (count > 0).then(|| format!("{WARNING}prices of existing items that change: {count}"))
}

/// The note for a location that an import adds, or for `main` if the import changes its `sells` setting.
pub fn note_of_location(Location { code, name, sells, .. }: &Location) -> String {
    if **code == *catalog_model::v2::MAIN {
        return format!("{WARNING}main sells {} from now on, as in the file", sells.name());
    }
    format!("new location: {code} ({name:?}), which sells {}", sells.name())
}

/// Fails if the file has no titles and none of its `rows` matches an item, so that the import would do nothing.
pub fn check_useful(plan: &Plan<'_>, rows: usize, columns: &str) -> Result<(), Faults> {
    if rows == 0 || plan.unknown.len() < rows {
        return Ok(());
    }
    let why = format!(
        "the file can only update stock or prices, and no item has any of its {rows} keys: import the products first, or add \
         --column title=COLUMN to add them; the columns are: {columns}"
    );
    Err(Faults::question(1, why, Vec::new()))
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
pub fn addition(row: &NewItem, price: impl Fn(u64) -> String) -> String {
    let profile = patched(&Profile::default(), row);
    let stock = match new_parts(row) {
        Some(parts) => format!("a kit of {}", listed(parts)),
        None if profile.untracked => "not tracked".to_owned(),
        None => format!("{} in stock", row.quantity),
    };
    let mut parts = vec![price(row.cost), stock];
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

/// Describes the changes that `row` makes to an existing item.
pub fn changes(item: &StoredItem, row: &NewItem, price: impl Fn(u64) -> String) -> String {
    let text = |text: Option<&str>| text.map_or_else(|| "none".to_owned(), quoted);
    let describe = |title: &str, topic: &str, cost, limit: Option<u64>, profile: &Profile| {
        let fields = ITEM_FIELDS.iter().map(|field| match field.access {
            Access::Text { get, .. } => (field.name, text(get(profile).as_deref())),
            Access::Switch { get, .. } => (field.name, get(profile).to_string()),
        });
        let first = [
            ("title", text(Some(title))),
            ("topic", text(Some(topic))),
            ("price", price(cost)),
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
    let differing = before.iter().zip(&after).filter(|(old, new)| old != new);
    let changed = differing.map(|((name, old), (_, new))| format!("{name} {old} -> {new}"));
    let attributes =
        row.profile.iter().flat_map(|patch| &patch.attributes).map(|(name, _)| format!("attribute {name:?}"));
    let parts = new_parts(row).map(|parts| format!("parts {} -> {}", listed(&item.parts()), listed(parts)));
    changed.chain(parts).chain(attributes).collect::<Vec<_>>().join(", ")
}
