//! Finds the rows that are items, and the row that each inherits from.

use std::collections::{HashMap, HashSet};

use super::Variant;
use crate::{field::Field, formats::Variants, mapping::Mapping, notes::Notes, table::Line};

pub(super) fn find<'a>(mapping: &Mapping, lines: &'a [Line], notes: &mut Notes) -> Vec<Variant<'a>> {
    let text = |line: &'a Line, field| mapping.text(line, field).trim_start_matches('\'');
    let has_title = |line| !text(line, Field::Title).is_empty();
    let is_variant = |line| {
        [Field::Sku, Field::Price, Field::Cost, Field::Quantity].into_iter().any(|field| !text(line, field).is_empty())
            || mapping.options.iter().any(|(_, column)| !line.text(*column).is_empty())
    };
    let style = mapping.format.variants;
    let (mut parents, mut with_variants) = (HashMap::new(), HashSet::new());
    // Backwards, so that the first row wins.
    for line in lines.iter().rev() {
        if style == Variants::SameHandle {
            parents.extend(has_title(line).then(|| (text(line, Field::Product).to_owned(), line)));
            with_variants.extend(is_variant(line).then(|| text(line, Field::Product)));
        } else if style == Variants::NamedParent && text(line, Field::Product).is_empty() {
            parents.insert(text(line, Field::Sku).to_owned(), line);
            parents.insert(format!("id:{}", text(line, Field::SourceId)), line);
        }
    }
    let (mut variants, mut above) = (Vec::new(), None);
    for line in lines {
        let handle = text(line, Field::Product);
        above = has_title(line).then_some(line).or(above);
        let parent = match style {
            Variants::RowAbove => above,
            Variants::SameHandle | Variants::NamedParent if !handle.is_empty() => parents.get(handle).copied(),
            _ => Some(line),
        };
        let is_whole_product =
            parent.is_some_and(|parent| std::ptr::eq(parent, line)) && !with_variants.contains(handle);
        if let Some(what) = no_item(text(line, Field::Type)) {
            notes.add(what, line.number);
        } else if !text(line, Field::StoreView).is_empty() {
            notes.add("rows for a store view, which are not items", line.number);
        } else if style == Variants::SameHandle && !is_variant(line) && !is_whole_product {
            notes.add("image rows, which are not items", line.number);
        } else {
            if parent.is_none() && mapping.has(Field::Title) {
                notes.add("variants whose product is not in the file", line.number);
            }
            variants.push(Variant { line, parent: parent.unwrap_or(line), is_orphan: parent.is_none() });
        }
    }
    variants
}

fn no_item(types: &str) -> Option<&'static str> {
    types.split(',').find_map(|name| match &*name.trim().to_lowercase() {
        "variable" | "variable-subscription" | "configurable" | "parent" => {
            Some("parents of variants, which are not items")
        }
        "grouped" | "bundle" | "composite" | "woosb" | "yith_bundle" => Some("bundles and groups, which are not items"),
        "external" => Some("links to other shops, which are not items"),
        _ => None,
    })
}
