//! Prints what an import would add, change and count.

use import_plan::{
    Shape, row_of,
    words::{addition, changes, quoted, receipt, sums},
};
use item_files::{Count, Plan, StoredItem};
use money::Currency;
use serde_json::json;

use crate::{failure::Failure, output::Output};

/// Prints one line for each item that the plan adds, updates, counts or receives units for, and then the totals.
pub fn print(
    out: &mut Output,
    name: &str,
    plan: &Plan<'_>,
    shape: Shape,
    currency: Option<Currency>,
) -> Result<(), Failure> {
    let price = |cost: u64| currency.map_or_else(|| cost.to_string(), |currency| currency.format(cost));
    let row = |line: u64, action: &str, item: serde_json::Value| {
        let (sheet, line) = plan.places().split(line);
        let mut row = json!({"line": line, "action": action, "item": item});
        sheet.iter().for_each(|sheet| row["sheet"] = json!(sheet));
        row
    };
    for step in &plan.steps {
        match step.before {
            before if out.is_json() => {
                let action = if before.is_some() { "update" } else { "add" };
                out.json(&row(step.line, action, json!(row_of(step, shape))))?;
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
    for Count {
        line, before: StoredItem { item_number, title, .. }, on_hand, stored, location, starts_tracking, ..
    } in &plan.counts
    {
        if out.is_json() {
            let mut item = json!({"item_number": item_number, "on_hand": on_hand});
            location.iter().for_each(|code| item["location"] = json!(code));
            if *starts_tracking {
                item["tracked"] = json!(true);
            }
            out.json(&row(*line, "count", item))?;
        } else {
            let place = location.as_ref().map_or_else(String::new, |code| format!(" at {code}"));
            let tracking = if *starts_tracking { ", tracked from now on" } else { "" };
            out.line(format_args!("count {item_number} {}{place}: {stored} -> {on_hand}{tracking}", quoted(title)))?;
        }
    }
    for one in &plan.receipts {
        if out.is_json() {
            let mut item = json!({"item_number": one.item.item_number, "add_quantity": one.units});
            one.location.iter().for_each(|code| item["location"] = json!(code));
            out.json(&row(one.line, "receive", item))?;
        } else {
            out.line(format_args!("receive {} {}: {}", one.item.item_number, quoted(&one.item.title), receipt(one)))?;
        }
    }
    let [added, updated, kept] = sums(plan);
    if out.is_json() {
        let unknown: Vec<_> = plan.unknown.iter().map(|(_, key)| key).collect();
        return out.json(&json!({"added": added, "updated": updated, "kept": kept, "unknown": unknown, "changed_prices": plan.changed_prices()}));
    }
    out.line(format_args!(
        "{name}: {added} would be added, {updated} updated, {kept} kept as they are; nothing was changed"
    ))
}
