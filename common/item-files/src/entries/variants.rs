//! Finds the rows that describe items, and the product row from which each inherits values.

use std::collections::{HashMap, HashSet};

use super::{Variant, composites::Composites};
use crate::{
    Unreadable,
    entries::values::is_digits,
    mapping::{
        Mapping,
        field::Field,
        formats::{Rule, Variants},
    },
    messages::notes::Notes,
    reading::{
        header::plain,
        table::{Cell, Kind, Line},
    },
};

const PARENTS: &str = "parents of variants, which are not items";
const LONE_PARENTS: &str = "products that are left out, because the file has no rows for their variations";
const BUNDLES: &str = "bundles and groups, which are not items";
const IMAGES: &str = "image rows, which are not items";
const TOTALS: &str = "total totals grandtotal subtotal sum summe gesamt gesamtsumme zwischensumme totale totaal totaux somme suma \
                      razem итого всего 合计 合計 합계";

pub(super) fn find<'a>(
    mapping: &Mapping,
    lines: &'a [Line],
    composites: Option<&Composites>,
    notes: &mut Notes,
) -> Result<Vec<Variant<'a>>, Unreadable> {
    let text = |line: &'a Line, field| mapping.text(line, field).trim_start_matches('\'');
    let kind = |line| plain(text(line, Field::RowKind));
    let has_title = |line| !text(line, Field::Title).is_empty() && kind(line) != "variant";
    let is_variant = |line| {
        [Field::Sku, Field::Price, Field::Cost, Field::Quantity].into_iter().any(|field| !text(line, field).is_empty())
            || mapping.options.iter().any(|(_, column)| !line.text(*column).is_empty())
            || kind(line) == "variant"
    };
    let style = mapping.variants;
    let mut parents = HashMap::new();
    let mut with_variants = HashSet::new();
    let mut bundles = HashSet::new();
    // Iterate backwards, so that the first row with a given key overwrites the later ones.
    for line in lines.iter().rev() {
        if style == Variants::SameHandle {
            parents.extend(has_title(line).then(|| (text(line, Field::Product).to_owned(), line)));
            with_variants.extend(is_variant(line).then(|| text(line, Field::Product)));
        } else if style == Variants::NamedParent && text(line, Field::Product).is_empty() {
            parents.insert(text(line, Field::Sku).to_owned(), line);
            parents.insert(format!("id:{}", text(line, Field::SourceId)), line);
        }
        bundles.extend(mapping.cell(line, Field::Component).map(|_| text(line, Field::Product)));
    }
    let named = lines.iter().map(|line| text(line, Field::Product)).filter(|handle| !handle.is_empty());
    let with_children: HashSet<_> = named.filter_map(|handle| Some(parents.get(handle)?.number)).collect();
    let mut variants = Vec::new();
    let mut above = None;
    let sheet = |at: usize| lines.get(at).map(|line| mapping.places.split(line.number).0);
    for (at, line) in lines.iter().enumerate() {
        above = above.filter(|_| sheet(at - 1) == sheet(at));
        if composites.is_some_and(|found| found.no_items.contains(&line.number)) {
            continue;
        }
        let handle = text(line, Field::Product);
        let kind = kind(line);
        if matches!(&*kind, "sku" | "rule") {
            let why = format!(
                "this is {}, whose variants and rules cannot be read: export in the current format",
                mapping.format.name
            );
            return Err(Unreadable { line: line.number, why });
        }
        above = has_title(line).then_some(line).or(above);
        let parent = match style {
            Variants::RowAbove => above,
            Variants::SameHandle | Variants::NamedParent if !handle.is_empty() => parents.get(handle).copied(),
            _ => Some(line),
        };
        let is_whole_product =
            parent.is_some_and(|parent| std::ptr::eq(parent, line)) && !with_variants.contains(handle);
        let is_bundle =
            if handle.is_empty() { mapping.cell(line, Field::Component).is_some() } else { bundles.contains(handle) };
        // In a known system's export, only a sheet's last row can be a total, because a variant's only text may be its
        // handle or option.
        let may_be_total = mapping.format.is_generic()
            || sheet(at + 1) != sheet(at)
                && mapping.cell(line, Field::Variation).is_none()
                && mapping.options.iter().all(|(_, column)| line.text(*column).is_empty());
        if let Some(what) = no_item(text(line, Field::Type)).or((is_bundle && composites.is_none()).then_some(BUNDLES))
        {
            if what == PARENTS && style == Variants::NamedParent && !with_children.contains(&line.number) {
                notes.warn_of(LONE_PARENTS, line.number, mapping.label(line));
            } else {
                notes.add(what, line.number);
            }
        } else if !text(line, Field::StoreView).is_empty() {
            notes.add("rows for a store view, which are not items", line.number);
        } else if matches!(&*kind, "image" | "video" | "media")
            || style == Variants::SameHandle && !is_variant(line) && !is_whole_product
        {
            notes.add(IMAGES, line.number);
        } else if may_be_total && !variants.is_empty() && is_total(mapping, line) {
            notes.add("total rows, which are not items", line.number);
        } else if is_only_numbered(mapping, line, &lines[..at]) {
            notes.add("rows with only a running number, which are not items", line.number);
        } else {
            if parent.is_none() && mapping.has(Field::Title) {
                notes.add("variants whose product is not in the file", line.number);
            }
            variants.push(Variant { line, parent: parent.unwrap_or(line), is_orphan: parent.is_none() });
        }
    }
    if mapping.follows(Rule::ProductRow) {
        let parents: HashSet<_> = variants.iter().filter(|one| one.is_child()).map(|one| one.parent.number).collect();
        let is_parent = |line: &Line| parents.contains(&line.number) && mapping.cell(line, Field::Variation).is_none();
        variants.extract_if(.., |one| is_parent(one.line)).for_each(|one| _ = notes.add(PARENTS, one.line.number));
    }
    Ok(variants)
}

/// Whether a row of a pre-numbered form was never filled in. Columns that are not read are ignored, because they may
/// have defaults or the zeros of formulas.
fn is_only_numbered(mapping: &Mapping, line: &Line, above: &[Line]) -> bool {
    let is_untitled = mapping.has(Field::Title) && mapping.cell(line, Field::Title).is_none();
    let Some(before) = above.last() else { return false };
    let number = |text: &str| text.trim_end_matches(".0").trim_end_matches('.').parse::<u64>().ok();
    let is_running = |cell: &Cell| {
        number(cell.text()).is_some_and(|own| own > 0 && number(before.text(cell.column)) == Some(own - 1))
    };
    let mut cells = line.filled().filter(|cell| cell.kind != Kind::Added);
    is_untitled && cells.next().is_some_and(is_running) && cells.all(|cell| !mapping.used().contains(&cell.column))
}

fn no_item(types: &str) -> Option<&'static str> {
    types.split(',').find_map(|name| match &*name.trim().to_lowercase() {
        "variable" | "variable-subscription" | "configurable" | "parent" => Some(PARENTS),
        "grouped" | "bundle" | "composite" | "woosb" | "yith_bundle" => Some(BUNDLES),
        "external" => Some("links to other shops, which are not items"),
        _ => None,
    })
}

/// Whether the only text in a row is a word such as "Total". A real item with that name would also have a SKU or a
/// topic.
fn is_total(mapping: &Mapping, line: &Line) -> bool {
    let names = [Field::ItemNumber, Field::SourceId, Field::Sku, Field::Barcode, Field::Title, Field::Topic];
    // In a row without a title, a numeric SKU does not count as text, because a spreadsheet may have summed that column
    // too.
    let lacks_title = mapping.has(Field::Title) && mapping.cell(line, Field::Title).is_none();
    let is_text = |column: usize, text: &str| {
        !(lacks_title && is_digits(text)) && names.iter().any(|field| mapping.fields.get(field) == Some(&column))
            || !text.contains(|c: char| c.is_ascii_digit())
    };
    let mut texts = line.texts().into_iter().filter(|(column, text)| is_text(*column, text));
    let (Some((_, only)), None) = (texts.next(), texts.next()) else { return false };
    let word = plain(only);
    TOTALS.split_whitespace().any(|total| total == word)
}
