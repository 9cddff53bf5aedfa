//! Makes the import plan for a file, and decides which ambiguities become questions and which only warnings.

use catalog_model::Existing;
use item_files::{Entries, Faults, Plan, Remedy, Sheet, StoredItem, WARNING};

use crate::{Choices, PastDeliveries, Shape, words};

/// The facts about a sheet that are still needed when its entries are compared with a store.
#[derive(Debug)]
pub struct Comparison {
    pub shape: Shape,
    columns: String,
}

impl Comparison {
    /// Collects the facts about `sheet`.
    pub fn of(sheet: &Sheet) -> Self {
        Self { shape: Shape::of(sheet), columns: sheet.columns() }
    }

    /// Returns the import plan, and the delivery's name if the file is a delivery. `past` is used only for deliveries.
    pub fn plan<'a>(
        self,
        mut file: Entries,
        items: &'a [StoredItem],
        choices: &Choices,
        past: &PastDeliveries,
    ) -> Result<(Plan<'a>, Option<String>), Faults> {
        if choices.asks {
            // Ask about the sheets and rows first, because the answers change the plan and its errors.
            Faults::ask_all(std::mem::take(&mut file.doubts))?;
        }
        if choices.reading.is_delivery {
            let fingerprint = file.fingerprint();
            let mut plan = Plan::of_delivery(file, items)?;
            past.compare(&mut plan, choices.delivery.as_deref(), &fingerprint)?;
            plan.only_counted =
                plan.receipts.chunk_by(|one, next| one.item.item_number == next.item.item_number).count() as u64;
            return Ok((plan, Some(choices.delivery.clone().unwrap_or(fingerprint))));
        }
        let (existing, sets_stock) = self.shape.modes(choices.existing, choices.sets_stock);
        let rows = file.entries.len();
        let is_open = choices.sets_stock.is_none() && existing != Existing::Keep;
        let quantities = if is_open { file.ambiguous_quantities.clone() } else { None };
        let mut plan = Plan::new(file, items, existing, sets_stock).map_err(|mut faults| {
            let exists = faults.remedies.first().is_some_and(|remedy| remedy.arguments[0] == "--existing");
            faults.remedies.extend((exists && quantities.is_some()).then(as_delivery));
            faults
        })?;
        words::check_useful(&plan, rows, &self.columns)?;
        let [_, updated, kept] = words::sums(&plan);
        if let Some(column) = quantities
            && updated + kept > 0
        {
            if choices.asks {
                // Ask this question alone, because the plan's other questions do not apply if the file is a delivery.
                return Err(count_or_delivery(&column, choices));
            }
            if sets_stock {
                let why = "is taken as a count, which replaces the stock; for a delivery, add --stock add";
                plan.notes.push(format!("{WARNING}{column} {why}"));
            }
        }
        if choices.asks {
            Faults::ask_all(std::mem::take(&mut plan.doubts))?;
        }
        match plan.unclear.take() {
            Some(question) => Err(question),
            None => Ok((plan, None)),
        }
    }
}

fn as_delivery() -> Remedy {
    Remedy::new("--stock", "add", "if it is a delivery: the units are added, and prices stay")
}

fn count_or_delivery(column: &str, choices: &Choices) -> Faults {
    let mut count = Remedy::new("--stock", "set", "if it is a count: the units replace the stock");
    if choices.existing.is_none() {
        count.arguments.extend(["--existing", "update"].map(Into::into));
    }
    let neither = Remedy::new("--stock", "keep", "if it is neither: the stock stays");
    Faults::question(1, format!("is {column} a count or a delivery?"), vec![count, as_delivery(), neither])
}
