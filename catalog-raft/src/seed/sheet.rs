//! Reads initial items from a file that has more than the five basic columns. This works like an import into an empty
//! store, except that the item numbers are assigned here.

use std::{collections::HashSet, io::Read};

use catalog_model::{Existing, MAX_NUMBER, v2::NewItem};
use item_files::{Currency, Faults, Options, Plan, Pricing, Sheet, Unreadable, WARNING, sets_parts};

const NO_CURRENCY: &str = "the file has prices: name their currency in the layout, as in currency = \"USD\"; for \
                               cluster-config dev, name it with --currency";

/// Reads the items of a file, sorted by number, with the kits last. Every replica assigns the same numbers to the same
/// file.
pub fn read(source: impl Read, name: &str, currency: Option<Currency>) -> Result<Vec<NewItem>, Faults> {
    let refuse = |why| Faults::from(Unreadable { line: 1, why });
    let sheet = Sheet::open(source, &Options::default())?;
    if sheet.is_partial() {
        return Err(refuse(format!("the column title is missing; the columns are: {}", sheet.columns())));
    }
    if sheet.has_prices() && currency.is_none() {
        return Err(Faults { needed_currency: Some(""), ..refuse(NO_CURRENCY.to_owned()) });
    }
    let log = |notes: &[String]| {
        for note in notes {
            match note.strip_prefix(WARNING) {
                Some(warning) => tracing::warn!("{name}: {warning}"),
                None => tracing::info!("{name}: {note}"),
            }
        }
    };
    log(sheet.notes());
    let entries = sheet.entries(Pricing::Store(currency))?;
    if entries.has_locations() {
        return Err(refuse(
            "the file has stock at several locations: start without items, and use catalogctl import".to_owned(),
        ));
    }
    log(&entries.notes);
    let plan = Plan::new(entries, &[], Existing::Refuse, false)?;
    log(&plan.notes);
    for (line, sku) in &plan.repeated_skus {
        tracing::info!("{name}:{line}: loaded without the SKU {sku:?}, which another row has");
    }
    let mut rows: Vec<_> = plan.steps.into_iter().map(|step| step.row).collect();
    let taken: HashSet<_> = rows.iter().filter_map(|row| row.item_number).collect();
    let mut free = (1..=MAX_NUMBER).filter(|number| !taken.contains(number));
    for row in &mut rows {
        row.item_number = row.item_number.or_else(|| free.next());
    }
    rows.sort_unstable_by_key(|row| (sets_parts(row), row.item_number));
    Ok(rows)
}
