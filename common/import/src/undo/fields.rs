//! Takes back the changes of existing items' fields. A field goes back only if it still has the value that the import
//! gave it.

use std::collections::{BTreeMap, HashMap, HashSet};

use catalog_model::{item_keys::ItemKey, v2::ProfilePatch};
use http_api::json::{Item, ItemValues};
use item_files::{Plan, StoredItem};
use serde::{Deserialize, de::Error};
use serde_json::value::RawValue;

use super::{Draft, added::Removal};
use crate::{Batch, has_values, step_to};

const EDITED: &str = "values that stay, because they have changed since";
const TRACKING: &str = "items whose tracking stays as the import has set it (a count turns it on)";
const FREE: &str = "items whose price or status stays, because they would be on sale for nothing";
const TAKEN: &str = "items that do not get their SKU back, because another item has it now";

/// A field of an item. Each attribute is a field of its own.
#[derive(Debug, Clone, PartialEq, Eq, PartialOrd, Ord)]
enum Field {
    Plain(String),
    Attribute(String),
}

/// Values by their fields. They stay JSON text, so that a new field of items needs nothing here.
type Values = BTreeMap<Field, Box<RawValue>>;

/// The changed items, by their numbers.
#[derive(Debug, Default)]
pub(super) struct Edits {
    items: BTreeMap<u64, Edit>,
    /// The SKUs that the changed items had.
    former_skus: HashSet<String>,
}

#[derive(Debug, Default)]
struct Edit {
    before: Values,
    after: Values,
}

fn plain(name: &str) -> Field {
    Field::Plain(name.to_owned())
}

/// Splits a JSON object of an item's values into its fields.
fn split(object: &RawValue) -> serde_json::Result<Values> {
    let mut members = BTreeMap::<String, Box<RawValue>>::deserialize(object)?;
    let attributes =
        members.remove("attributes").map(|attributes| BTreeMap::<String, Box<RawValue>>::deserialize(&*attributes));
    let attributes = attributes.transpose()?.into_iter().flatten().map(|(name, value)| (Field::Attribute(name), value));
    Ok(members.into_iter().map(|(name, value)| (Field::Plain(name), value)).chain(attributes).collect())
}

/// Undoes [`split`].
fn joined<'a>(values: impl IntoIterator<Item = (&'a Field, &'a Box<RawValue>)>) -> serde_json::Result<ItemValues> {
    let mut members = BTreeMap::new();
    let mut attributes = BTreeMap::new();
    for (field, value) in values {
        match field {
            Field::Plain(name) => members.insert(name.as_str(), &**value),
            Field::Attribute(name) => attributes.insert(name.as_str(), &**value),
        };
    }
    let attributes = (!attributes.is_empty()).then(|| serde_json::value::to_raw_value(&attributes)).transpose()?;
    members.extend(attributes.as_deref().map(|attributes| ("attributes", attributes)));
    serde_json::from_str(&serde_json::to_string(&members)?)
}

impl Edits {
    pub fn add_part(&mut self, batch: &Batch<'_>) -> serde_json::Result<()> {
        for row in &batch.rows {
            let mut after = split(row)?;
            let mut take = |name: &'static str| after.remove(&plain(name)).ok_or_else(|| Error::missing_field(name));
            let number: serde_json::Result<_> = take("item_number");
            let number = u64::deserialize(&*number?)?;
            let before = split(&take("if_unchanged")?)?;
            // Check the values now, so that planning cannot fail.
            self.former_skus.extend(joined(&before)?.sku.flatten());
            joined(&after)?;
            // An item that gives up its SKU has two rows.
            let edit = self.items.entry(number).or_default();
            before.into_iter().for_each(|(field, value)| _ = edit.before.entry(field).or_insert(value));
            edit.after.extend(after);
        }
        Ok(())
    }

    pub fn keys(&self) -> impl Iterator<Item = ItemKey> {
        self.items.keys().copied().map(ItemKey::Number).chain(self.former_skus.iter().cloned().map(ItemKey::Sku))
    }

    pub fn concerns(&self, item: &Item) -> bool {
        self.items.contains_key(&item.item_number)
            || item.sku.as_ref().is_some_and(|sku| self.former_skus.contains(sku))
    }

    /// Adds the steps to the draft. Returns those that the store may refuse for reasons that the plan does not know,
    /// each as a plan of its own, so that they do not hold up the others.
    pub fn plan<'a>(
        &self,
        items: &'a BTreeMap<u64, StoredItem>,
        removal: &Removal,
        draft: &mut Draft<'a>,
    ) -> Vec<Plan<'a>> {
        let edited = self.items.iter().filter_map(|(number, edit)| Some((items.get(number)?, edit)));
        let mut reversals: BTreeMap<_, _> =
            edited.map(|(item, edit)| (item.item_number, edit.reversal(item, draft))).collect();
        free_skus(items, &mut reversals, removal, draft);
        let mut alone = Vec::new();
        for step in reversals.iter().filter_map(|(number, values)| step_to(&items[number], values)) {
            if step.row.profile.as_deref().is_some_and(depends_on_others) {
                alone.push(Plan { steps: vec![step], ..Plan::default() });
            } else {
                draft.fields.steps.push(step);
            }
        }
        alone
    }
}

/// Whether the store may refuse `patch` because of another item, a hold or a waiting list.
fn depends_on_others(patch: &ProfilePatch) -> bool {
    patch.parts.is_some() || patch.opens_at_ms.is_some() || patch.source_id.is_some() || patch.fee.is_some()
}

impl Edit {
    /// The earlier values that `item` gets back.
    fn reversal(&self, item: &StoredItem, draft: &mut Draft<'_>) -> ItemValues {
        let has = |field, value| joined([(field, value)]).is_ok_and(|values| has_values(item, &values));
        let mut back = Vec::new();
        for (field, after) in &self.after {
            let Some(before) = self.before.get(field) else { continue };
            let (Field::Plain(name) | Field::Attribute(name)) = field;
            // An interrupted import or undo may have removed the SKU, to give it to another item.
            let is_released = *field == plain("sku") && item.profile.sku.is_none();
            if has(field, after) || is_released {
                if *field == plain("tracked") {
                    draft.leave(TRACKING, item, "");
                } else {
                    back.push((field, before));
                }
            } else if !has(field, before) {
                let term = match name.as_str() {
                    "cost" => "price",
                    "topic" => "category",
                    other => other,
                };
                draft.leave(EDITED, item, &format!(": {}", item_files::escaped(term)));
            }
        }
        let mut values = joined(back).unwrap_or_default();
        let is_zero = values.cost.as_ref().map_or(item.cost == 0, |cost| cost.at_least(1).is_none());
        let becomes_free = is_zero
            && values.on_sale.unwrap_or(!item.profile.off_sale)
            && (values.cost.is_some() || values.on_sale.is_some());
        let was = |name, value| self.before.get(&plain(name)).is_some_and(|before| before.get() == value);
        if becomes_free && !(was("cost", "0") && was("on_sale", "true")) {
            draft.leave(FREE, item, "");
            values.cost = None;
            values.on_sale = None;
        }
        values
    }
}

/// Makes room for each SKU that goes back to its item, or drops it from the reversal if an unrelated item has it now.
fn free_skus<'a>(
    items: &'a BTreeMap<u64, StoredItem>,
    reversals: &mut BTreeMap<u64, ItemValues>,
    removal: &Removal,
    draft: &mut Draft<'a>,
) {
    let owners: HashMap<_, _> = items.values().filter_map(|item| Some((item.profile.sku.as_deref()?, item))).collect();
    let wanted =
        reversals.iter().filter_map(|(number, values)| Some((*number, *owners.get(values.sku.as_ref()?.as_deref()?)?)));
    let mut wanted: Vec<_> = wanted
        .filter(|(number, owner)| owner.item_number != *number && !removal.withdrawn.contains(&owner.item_number))
        .collect();
    // An item that cannot get its earlier SKU keeps its present one, which may block a further item.
    loop {
        let keeps = |owner: &StoredItem| {
            !removal.staying.contains(&owner.item_number)
                && reversals.get(&owner.item_number).is_none_or(|values| values.sku.is_none())
        };
        let blocked: Vec<_> = wanted.extract_if(.., |(_, owner)| keeps(owner)).collect();
        if blocked.is_empty() {
            break;
        }
        for (number, _) in blocked {
            draft.leave(TAKEN, &items[&number], "");
            reversals.entry(number).or_default().sku = None;
        }
    }
    let without_sku = ItemValues { sku: Some(None), ..ItemValues::default() };
    draft.fields.releases.extend(wanted.into_iter().filter_map(|(_, owner)| step_to(owner, &without_sku)));
}
