//! Writes a line for each item that a plan adds, updates, counts or receives units for.

use std::io::{self, Write};

use import_plan::{
    row_of,
    words::{addition, changes, count, joined, quoted, receipt},
};
use item_files::Plan;
use money::Currency;
use serde_json::{Value, json};

pub fn write_text(to: &mut impl Write, plan: &Plan<'_>, currency: Option<Currency>) -> io::Result<()> {
    for step in &plan.steps {
        match step.before {
            None => writeln!(to, "add {}: {}", quoted(&step.row.title), addition(&step.row, currency))?,
            Some(item) => {
                let changes = joined(&changes(item, &step.row, currency));
                writeln!(to, "update {} {}: {changes}", item.item_number, quoted(&item.title))?;
            }
        }
    }
    for one in &plan.counts {
        let place = one.location.as_ref().map_or_else(String::new, |code| format!(" at {code}"));
        let change = count(one);
        writeln!(
            to,
            "count {} {}{place}: {} -> {}",
            one.before.item_number,
            quoted(&one.before.title),
            change.from,
            change.to
        )?;
    }
    for one in &plan.receipts {
        writeln!(to, "receive {} {}: {}", one.item.item_number, quoted(&one.item.title), receipt(one))?;
    }
    Ok(())
}

pub fn write_json(to: &mut impl Write, plan: &Plan<'_>) -> io::Result<()> {
    let mut write = |line: u64, action: &str, mut item: Value, location: Option<&str>| {
        location.iter().for_each(|code| item["location"] = json!(code));
        let (sheet, line) = plan.places().split(line);
        let mut row = json!({"line": line, "action": action, "item": item});
        sheet.iter().for_each(|sheet| row["sheet"] = json!(sheet));
        writeln!(to, "{}", plain_text::shown_json(&row.to_string()))
    };
    for step in &plan.steps {
        write(step.line, if step.before.is_some() { "update" } else { "add" }, json!(row_of(step, false)), None)?;
    }
    for one in &plan.counts {
        let mut item = json!({"item_number": one.before.item_number, "on_hand": one.on_hand});
        if one.starts_tracking {
            item["tracked"] = json!(true);
        }
        write(one.line, "count", item, one.location.as_deref())?;
    }
    for one in &plan.receipts {
        let item = json!({"item_number": one.item.item_number, "add_quantity": one.units});
        write(one.line, "receive", item, one.location.as_deref())?;
    }
    Ok(())
}
