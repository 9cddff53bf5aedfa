//! Validates the kits of a file against the store as it will be after the import, so that the store does not refuse a
//! batch halfway through.

use std::{
    collections::{HashMap, HashSet},
    sync::Arc,
};

use catalog_model::{
    MAX_NUMBER,
    v2::{LocationStock, MAX_KITS_OF_PART, NewPart},
};

use super::{Plan, Step, keys::Matched};
use crate::{
    Entry, Faults, StoredItem,
    entries::parts::{name_of, sets_parts},
    messages::{escaping::shown, notes::Notes},
};

/// The warning about rows that give a kit a quantity.
pub(crate) const KIT_QUANTITIES: &str = "quantities of kits, skipped because a kit has only the stock of its parts";
const DISSOLVED: &str =
    "kits without parts in the file, which become ordinary items with 0 units (count them afterwards)";

/// Discards a row's stock values if its existing item is a kit, because a kit has no stock of its own.
pub(super) fn skip_stock((entry, item): &mut Matched<'_>, notes: &mut Notes) {
    let Some(kit) = item.filter(|item| item.is_kit()) else { return };
    if entry.on_hand.take() > Some(0) {
        notes.warn_of(KIT_QUANTITIES, entry.line, &kit.title);
    }
    entry.locations.clear();
    entry.in_stock = None;
    if entry.parts.is_none() {
        entry.profile.tracked = None;
    }
}

/// Whether a row lists different parts than an export of its item would.
pub(super) fn differ(entry: &Entry, item: &StoredItem) -> bool {
    entry.parts.as_ref().is_some_and(|parts| *parts != item.parts())
}

/// The order in which an import's steps are sent. Parts come before their kits, and rows with an item number come
/// before the store could assign that number to another row.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Turn {
    NumberedItem,
    NumberedNewKit,
    UnnumberedItem,
    ChangedKit,
    /// All other new kits. They come last, because an item can become a kit only after the changed kits have dropped it
    /// as a part.
    OtherKit,
}

impl Turn {
    pub fn of(Step { row, before, .. }: &Step<'_>) -> Self {
        match (sets_parts(row), before, row.item_number) {
            (false, _, Some(_)) => Self::NumberedItem,
            (false, _, None) => Self::UnnumberedItem,
            (true, None, Some(_)) => Self::NumberedNewKit,
            (true, Some(item), _) if item.is_kit() => Self::ChangedKit,
            (true, ..) => Self::OtherKit,
        }
    }
}

/// Copies changed parts into the patches of their rows, and removes the rows whose parts the store would refuse.
pub(super) fn settle<'a>(
    rows: &mut Vec<Matched<'a>>,
    store: &'a [StoredItem],
    plan: &mut Plan<'a>,
    notes: &mut Notes,
) -> Result<(), Faults> {
    if rows.iter().all(|(entry, _)| entry.parts.is_none()) {
        return Ok(());
    }
    let mut catalog = Catalog::after(rows, store, &plan.repeated_skus);
    let mut in_turn: Vec<_> = rows.iter_mut().filter(|(entry, _)| entry.parts.is_some()).collect();
    in_turn.sort_by_key(|(entry, item)| (entry.is_kit(), !item.is_some_and(StoredItem::is_kit)));
    let mut refused = HashSet::new();
    for (entry, item) in in_turn {
        match catalog.change(entry, *item) {
            Ok(parts) => entry.profile.parts = parts,
            Err(why) => {
                refused.insert(entry.line);
                plan.releases.retain(|release| release.before != *item);
                if entry.is_composite {
                    notes.caution(format!(
                        "the composite item in line {} is left out: {why}",
                        plan.places().line(entry.line)
                    ));
                } else {
                    plan.bad_rows.add(entry.line, entry.label(), why);
                }
            }
        }
        if entry.profile.parts.is_some() && !entry.is_kit() {
            entry.profile.tracked.get_or_insert(true);
            notes.warn_of(DISSOLVED, entry.line, entry.label());
        }
    }
    rows.retain(|(entry, _)| !refused.contains(&entry.line));
    plan.bad_rows.check(!rows.is_empty() || plan.kept > 0)
}

/// Identifies an item that is in the store or in the file.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
enum Id {
    Number(u64),
    /// A new item without an item number, identified by the line of its row.
    Line(u64),
}

impl Id {
    fn of(entry: &Entry, item: Option<&StoredItem>) -> Self {
        item.map(|item| item.item_number).or(entry.item_number).map_or(Self::Line(entry.line), Self::Number)
    }
}

struct Facts {
    is_kit: bool,
    sku: Option<Arc<str>>,
}

/// The store's items as they will be after the import.
#[derive(Default)]
struct Catalog {
    items: HashMap<Id, Facts>,
    /// The item that each SKU refers to. A SKU that the file removes from an item, and gives to no other item, still
    /// refers to that item.
    skus: HashMap<Arc<str>, Id>,
    repeated_skus: HashSet<String>,
    /// For each item, the number of kits that contain it.
    uses: HashMap<Id, usize>,
}

impl Catalog {
    fn after(rows: &[Matched<'_>], store: &[StoredItem], repeated_skus: &[(u64, String)]) -> Self {
        let mut catalog = Self::default();
        catalog.repeated_skus.extend(repeated_skus.iter().map(|(_, sku)| sku.clone()));
        for item in store {
            catalog
                .insert(Id::Number(item.item_number), Facts { is_kit: item.is_kit(), sku: item.profile.sku.clone() });
            for part in &item.profile.parts {
                *catalog.uses.entry(Id::Number(part.item_number)).or_default() += 1;
            }
        }
        for (entry, item) in rows {
            let is_kit = entry.is_kit() || entry.parts.is_none() && item.is_some_and(StoredItem::is_kit);
            let sku = entry.profile.sku.clone().unwrap_or_else(|| item.and_then(|item| item.profile.sku.clone()));
            catalog.insert(Id::of(entry, *item), Facts { is_kit, sku });
        }
        catalog
    }

    fn insert(&mut self, id: Id, facts: Facts) {
        self.skus.extend(facts.sku.clone().map(|sku| (sku, id)));
        self.items.insert(id, facts);
    }

    /// Validates an entry's parts, and records them in this catalog. Returns the parts to send, or `None` if the item
    /// already has them.
    fn change(&mut self, entry: &Entry, item: Option<&StoredItem>) -> Result<Option<Vec<NewPart>>, String> {
        let stored = item.iter().flat_map(|item| &item.profile.parts);
        let before: Vec<_> = stored.map(|part| (Id::Number(part.item_number), part.quantity)).collect();
        let after = self.resolve(entry.parts.as_deref().unwrap_or_default())?;
        if before == after {
            return Ok(None);
        }
        if let Some(item) = item.filter(|item| !item.is_kit()) {
            self.check_conversion(item)?;
        }
        let mut parts = Vec::new();
        for &(id, quantity) in &after {
            let part = self.part(id, quantity)?;
            let name = shown(&name_of(&part));
            if self.uses.get(&id) >= Some(&MAX_KITS_OF_PART) && before.iter().all(|(old, _)| *old != id) {
                return Err(format!("the part {name} is in {MAX_KITS_OF_PART} kits already: remove it from one"));
            }
            // The unnumbered part would be created first, and the store could assign it the number that the kit wants.
            if matches!(id, Id::Line(_)) && item.is_none() && entry.item_number.is_some() {
                return Err(format!("this new kit has an item number, so its new part {name} needs one too"));
            }
            parts.push(part);
        }
        for (id, _) in before {
            *self.uses.entry(id).or_default() -= 1;
        }
        for (id, _) in after {
            *self.uses.entry(id).or_default() += 1;
        }
        Ok(Some(parts))
    }

    /// Resolves each part to its item. The quantities of an item that is listed twice are added up, as the store does.
    fn resolve(&self, parts: &[NewPart]) -> Result<Vec<(Id, u64)>, String> {
        let mut resolved: Vec<(Id, u64)> = Vec::new();
        for part in parts {
            let id = self.find(part)?;
            match resolved.iter_mut().find(|(other, _)| *other == id) {
                Some((_, quantity)) => *quantity += part.quantity,
                None => resolved.push((id, part.quantity)),
            }
        }
        if resolved.iter().any(|(_, quantity)| *quantity > MAX_NUMBER) {
            return Err("a part has more than 2^53 units: correct its quantity".to_owned());
        }
        Ok(resolved)
    }

    fn find(&self, part: &NewPart) -> Result<Id, String> {
        let name = shown(&name_of(part));
        let Some(sku) = part.sku.as_deref() else {
            // An export writes `#12` only for an item without a SKU. If item 12 has a SKU and another item has the SKU
            // `#12`, the part is ambiguous.
            let id = Id::Number(part.item_number);
            let has_sku = self.items.get(&id).is_some_and(|facts| facts.sku.is_some());
            if has_sku && self.skus.get(&*name).is_some_and(|owner| *owner != id) {
                return Err(format!("the part {name} may be a SKU or an item number: write its SKU, in quotes"));
            }
            return Ok(id);
        };
        if self.repeated_skus.contains(sku) {
            return Err(format!("several items have the SKU of the part {name}: give each its own"));
        }
        self.skus.get(sku).copied().ok_or_else(|| {
            format!("no item has the SKU of the part {name}: add that item, or write the parts as in 6 x CAN; 1 x #12")
        })
    }

    /// Builds the part to send for an item: by the SKU that it has after the import, or else by its item number. Fails
    /// for an unknown item or a kit.
    fn part(&self, id: Id, quantity: u64) -> Result<NewPart, String> {
        let facts = self.items.get(&id);
        let mut part = NewPart::new(0, quantity);
        part.sku = facts.and_then(|facts| facts.sku.clone());
        if let (None, Id::Number(number)) = (&part.sku, id) {
            part.item_number = number;
        }
        let name = shown(&name_of(&part));
        match facts {
            None => Err(format!("the part {name} is no item's number, or was withdrawn: name another, or quote a SKU")),
            Some(Facts { is_kit: true, .. }) => Err(format!("the part {name} is a kit: list its parts instead")),
            Some(_) => Ok(part),
        }
    }

    fn check_conversion(&self, item: &StoredItem) -> Result<(), String> {
        let number = item.item_number;
        let has_units = |there: &LocationStock| there.available + there.held + there.committed + there.owed > 0;
        if item.stock(None).iter().any(has_units) {
            return Err(format!(
                "item {number} has stock, so it cannot become a kit: ship its orders, and count it as 0"
            ));
        }
        if self.uses.get(&Id::Number(number)) > Some(&0) {
            return Err(format!("item {number} is a part of a kit, so it cannot become one: remove it from that kit"));
        }
        Ok(())
    }
}
