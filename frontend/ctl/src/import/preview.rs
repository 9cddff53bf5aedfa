//! Prints what an import would add, change and count.

use catalog_model::v2::{NewItem, Profile};
use items_csv::{Count, Plan, StoredItem};
use money::Currency;
use serde_json::json;
use server_kit::text::shown;

use super::planned::row_of;
use crate::{failure::Failure, output::Output};

/// One line for each step and count, then their sums.
///
/// # Errors
/// When the output cannot be written.
pub fn print(out: &mut Output, name: &str, plan: &Plan<'_>, currency: Option<Currency>) -> Result<(), Failure> {
    let price = |cost: u64| currency.map_or_else(|| cost.to_string(), |currency| currency.format(cost));
    for step in &plan.steps {
        match step.before {
            before if out.is_json() => {
                let action = if before.is_some() { "update" } else { "add" };
                out.json(&json!({"line": step.line, "action": action, "item": row_of(step, false)}))?;
            }
            None => out.line(format_args!("add {}: {}", quoted(&step.row.title), addition(&step.row, price)))?,
            Some(item) => out.line(format_args!(
                "update {} {}: {}",
                item.item_number,
                quoted(&item.title),
                changes(item, &step.row, price)
            ))?,
        }
    }
    for Count { line, before: StoredItem { item_number, title, quantity, held, .. }, on_hand } in &plan.counts {
        if out.is_json() {
            out.json(
                &json!({"line": line, "action": "count", "item": {"item_number": item_number, "on_hand": on_hand}}),
            )?;
        } else {
            out.line(format_args!("count {item_number} {}: {} -> {on_hand}", quoted(title), quantity + held))?;
        }
    }
    let added = plan.steps.iter().filter(|step| step.before.is_none()).count() as u64;
    let (updated, kept) = (plan.steps.len() as u64 - added + plan.only_counted, plan.kept);
    if out.is_json() {
        let unknown: Vec<_> = plan.unknown.iter().map(|(_, key)| key).collect();
        return out.json(&json!({"added": added, "updated": updated, "kept": kept, "unknown": unknown}));
    }
    out.line(format_args!(
        "{name}: {added} would be added, {updated} updated, {kept} kept as they are; nothing was changed"
    ))
}

fn quoted(text: &str) -> String {
    format!("\"{}\"", shown(text))
}

fn patched(before: &Profile, row: &NewItem) -> Profile {
    row.profile.as_ref().map_or_else(|| before.clone(), |patch| before.patched(patch))
}

fn addition(row: &NewItem, price: impl Fn(u64) -> String) -> String {
    let profile = patched(&Profile::default(), row);
    let stock = if profile.untracked { "not tracked".to_owned() } else { format!("{} in stock", row.quantity) };
    let mut parts = vec![price(row.cost), stock];
    parts.extend(profile.sku.map(|sku| format!("SKU {}", quoted(&sku))));
    parts.extend(profile.off_sale.then(|| "not on sale".to_owned()));
    parts.join(", ")
}

fn changes(item: &StoredItem, row: &NewItem, price: impl Fn(u64) -> String) -> String {
    let text = |text: Option<&str>| text.map_or_else(|| "none".to_owned(), quoted);
    let describe = |title: &str, topic: &str, cost, limit: Option<u64>, profile: &Profile| {
        [
            ("title", text(Some(title))),
            ("topic", text(Some(topic))),
            ("price", price(cost)),
            ("limit", limit.map_or_else(|| text(None), |units| units.to_string())),
            ("SKU", text(profile.sku.as_deref())),
            ("barcode", text(profile.barcode.as_deref())),
            ("product", text(profile.product.as_deref())),
            ("options", format!("{:?}", profile.options)),
            ("source id", text(profile.source_id.as_deref())),
            ("tracked", (!profile.untracked).to_string()),
            ("on sale", (!profile.off_sale).to_string()),
        ]
    };
    let before = describe(&item.title, &item.topic, item.cost, item.per_customer, &item.profile);
    let after = describe(
        &row.title,
        &row.topic,
        row.cost,
        row.per_customer.unwrap_or(item.per_customer),
        &patched(&item.profile, row),
    );
    let changed = before
        .iter()
        .zip(&after)
        .filter(|(old, new)| old != new)
        .map(|((name, old), (_, new))| format!("{name} {old} -> {new}"));
    let attributes =
        row.profile.iter().flat_map(|patch| &patch.attributes).map(|(name, _)| format!("attribute {name:?}"));
    changed.chain(attributes).collect::<Vec<_>>().join(", ")
}
