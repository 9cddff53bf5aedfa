//! The API rows that add or change items. A change states the values that it replaces. That is its condition, so it
//! overwrites nothing that the plan has not seen, and it is also all that an undo needs to know.

use catalog_model::v2::{NewItem, NewPart};
use http_api::json::{ImportRow, Integer, ItemValues, UnitsAt};
use item_files::{Step, StoredItem, difference};

/// The API row for a step. `without_committed` says that the file's quantities leave out all sold units, and so also
/// those of a withdrawn item with the same SKU.
pub fn row_of(Step { row, before, .. }: &Step<'_>, without_committed: bool) -> ImportRow {
    let has_sku = row.profile.as_ref().is_some_and(|profile| matches!(profile.sku, Some(Some(_))));
    let adds_stock = before.is_none() && (row.quantity > 0 || !row.elsewhere.is_empty());
    let elsewhere = row.elsewhere.iter().map(|(code, units)| UnitsAt { location: code.to_string(), quantity: *units });
    let json = ImportRow {
        item_number: row.item_number.map(Into::into),
        title: (!row.keep_title).then(|| row.title.to_string()),
        topic: (!row.keep_topic).then(|| row.topic.to_string()),
        cost: (!row.keep_cost).then(|| row.cost.into()),
        quantity: before.is_none().then(|| row.quantity.into()),
        locations: (!row.elsewhere.is_empty()).then(|| elsewhere.collect()),
        per_customer: row.per_customer.map(|limit| limit.map(Into::into)),
        if_unchanged: before.map(|item| Box::new(replaced(item, row))),
        without_withdrawn: (without_committed && has_sku && adds_stock).then_some(true),
        ..ImportRow::default()
    };
    row.profile.iter().fold(json, |json, profile| json.with_profile(profile))
}

/// The values of `item` that `row` replaces.
fn replaced(item: &StoredItem, row: &NewItem) -> ItemValues {
    let patch = row.profile.as_deref().cloned().unwrap_or_default();
    let mut inverse = difference(&item.profile.patched(&patch), &item.profile, None).unwrap_or_default();
    let parts = item.profile.parts.iter().map(|part| NewPart::new(part.item_number, part.quantity));
    inverse.parts = patch.parts.as_ref().map(|_| parts.collect());
    // A price of 0 means "free" on sale and "no price yet" off sale, so the two values are only safe together.
    let is_delicate = (item.cost == 0 || row.cost == 0) && (!row.keep_cost || patch.on_sale.is_some());
    if is_delicate {
        inverse.on_sale = Some(!item.profile.off_sale);
    }
    let values = ItemValues {
        title: (!row.keep_title).then(|| item.title.clone()),
        topic: (!row.keep_topic).then(|| item.topic.clone()),
        cost: (!row.keep_cost || is_delicate).then(|| item.cost.into()),
        per_customer: row.per_customer.map(|_| item.per_customer.map(Into::into)),
        ..ItemValues::default()
    };
    values.with_profile(&inverse)
}

fn number(integer: &Integer) -> u64 {
    integer.at_least(0).unwrap_or_default()
}

/// The step that gives `item` these values, or `None` if it has them already.
pub fn step_to<'a>(item: &'a StoredItem, values: &ItemValues) -> Option<Step<'a>> {
    let title = values.title.as_deref().unwrap_or(&item.title);
    let topic = values.topic.as_deref().unwrap_or(&item.topic);
    let cost = values.cost.as_ref().map_or(item.cost, number);
    let mut row = NewItem::new(Some(item.item_number), title.into(), topic.into(), cost, 0);
    row.keep_title = title == item.title;
    row.keep_topic = topic == item.topic;
    row.keep_cost = cost == item.cost;
    let limit = values.per_customer.as_ref().map(|limit| limit.as_ref().map(number));
    row.per_customer = limit.filter(|limit| *limit != item.per_customer);
    let mut patch = values.profile();
    let parts = patch.parts.take().filter(|parts| !has_parts(item, parts));
    row.profile = difference(&item.profile, &item.profile.patched(&patch), None);
    if parts.is_some() {
        row.profile.get_or_insert_default().parts = parts;
    }
    let is_same =
        row.keep_title && row.keep_topic && row.keep_cost && row.per_customer.is_none() && row.profile.is_none();
    (!is_same).then_some(Step { line: 0, before: Some(item), row })
}

pub fn has_values(item: &StoredItem, values: &ItemValues) -> bool {
    step_to(item, values).is_none()
}

fn has_parts(item: &StoredItem, parts: &[NewPart]) -> bool {
    let own = &item.profile.parts;
    own.len() == parts.len()
        && own.iter().zip(parts).all(|(own, part)| {
            let is_same = match &part.sku {
                Some(sku) => item.part_skus.get(&own.item_number) == Some(sku),
                None => own.item_number == part.item_number,
            };
            is_same && own.quantity == part.quantity
        })
}
