//! Reads the identifiers, title, topic and attributes of a row.

use std::{borrow::Cow, sync::Arc};

use catalog_model::{
    MAX_TITLE, MAX_TOPIC, barcodes,
    v2::{MAX_IDENTIFIER, NamedTexts},
};
use quick_xml::escape::unescape;
use xxhash_rust::xxh3::xxh3_128;

use super::{Entry, Reader, Variant};
use crate::{
    Code, Remedy,
    entries::values,
    mapping::{
        field::Field,
        formats::{Rule, Variants},
    },
    messages::bad_rows::RowError,
    reading::table::{Cell, Kind, Line},
};

/// The number of digits that spreadsheets store exactly. A longer number has lost its last digits.
const EXACT_DIGITS: usize = 15;

impl Reader<'_> {
    /// Reads all fields that can be part of an item's key: its item number, SKU, source id, product and options.
    pub(super) fn identify(&mut self, variant: Variant<'_>, entry: &mut Entry) -> Result<(), RowError> {
        let mapping = self.mapping;
        let line = variant.line;
        let style = mapping.variants;
        if let Some(cell) = mapping.cell(line, Field::ItemNumber) {
            let as_skus = || Remedy::new("column", format!("sku={}", cell.column + 1), "if these are your own codes");
            let hint = |why| RowError::from(why).or(as_skus());
            entry.item_number = Some(values::number("item_number", cell.text(), 1).map_err(hint)?);
            entry.default_sku = mapping.are_numbers_codes.then(|| cell.text().into());
        }
        let sku = self.identifier(line, Field::Sku)?;
        let mut source_id = self.identifier(line, Field::SourceId)?;
        let shared_title = mapping.product_titles.get(mapping.text(line, Field::Title));
        let product =
            self.identifier(if style == Variants::RowAbove { variant.parent } else { line }, Field::Product)?;
        let product = product.or_else(|| shared_title.map(|title| bounded(title)));
        entry.has_derived_product = shared_title.is_some();
        // In WooCommerce, the attributes of a product without variants only describe it, so they are not read as
        // options.
        let mut options =
            if style == Variants::NamedParent && product.is_none() { Vec::new() } else { self.options(variant)? };
        let is_product_row = mapping.follows(Rule::ProductRow)
            && !variant.is_child()
            && !variant.is_orphan
            && mapping.cell(line, Field::Variation).is_none();
        if is_product_row && !std::mem::take(&mut options).is_empty() || mapping.cell(line, Field::Choices).is_some() {
            let what = "products whose variations have no rows, each one item with one price and one stock";
            self.notes.warn(what, line.number);
        }
        if mapping.follows(Rule::IdIsSku) && source_id.is_some() {
            entry.default_sku.clone_from(&source_id);
        }
        if mapping.follows(Rule::TitleWasKey) {
            entry.former_id = product.as_deref().map(|title| variant_id(title, &options));
        }
        let prefers_handle = matches!(style, Variants::SameHandle | Variants::RowAbove) && mapping.has_options();
        if mapping.is_title_key {
            let title = mapping.text(line, Field::Title);
            let mut parts = options.clone();
            if self.repeated_titles.contains(title) {
                parts.extend(sku.clone().map(|sku| ("".into(), sku)));
            }
            source_id = (!title.is_empty()).then(|| variant_id(title, &parts));
            entry.has_derived_id = true;
        } else if source_id.is_none() && (prefers_handle || sku.is_none() && entry.item_number.is_none()) {
            source_id = product.as_deref().map(|handle| variant_id(handle, &options));
            entry.has_derived_id = source_id.is_some();
        }
        // Decode HTML entities only after the id was derived from the options, so that it still matches the ids of
        // earlier imports.
        for (_, value) in options.iter_mut().filter(|(_, value)| value.contains('&')) {
            *value = self.without_entities(value).into();
        }
        let profile = &mut entry.profile;
        let can_clear = mapping.has(Field::SourceId) && entry.item_number.is_some();
        profile.source_id = (source_id.is_some() || can_clear).then_some(source_id);
        profile.sku = mapping.has(Field::Sku).then_some(sku);
        profile.product = (mapping.has(Field::Product) || product.is_some()).then_some(product);
        let lacks_names = variant.is_orphan && style != Variants::NamedParent;
        profile.options = (mapping.has_options() && !lacks_names).then_some(options);
        self.separate(line, entry);
        Ok(())
    }

    pub(super) fn describe(&mut self, variant: Variant<'_>, entry: &mut Entry) -> Result<(), RowError> {
        let mapping = self.mapping;
        let Variant { line, parent, .. } = variant;
        self.read_barcode(line, entry);
        entry.title = self.title(variant, entry)?;
        // An existing item can keep its title, so only the plan knows whether any other row needs one.
        let only_adds = self.options.existing.is_none() && self.options.stock.is_none();
        if entry.title.is_none() && only_adds && mapping.follows(Rule::Exact) {
            return Err("title is blank: fill in the cell".to_owned().into());
        }
        entry.topic = self.topic(variant)?;
        let whole_title = mapping.text(line, Field::Title);
        if self.options.shortens_titles
            && (whole_title.contains('\n') || whole_title.len() > MAX_TITLE)
            && !mapping.attributes.contains_key("description")
        {
            entry.profile.attributes.push(("description".into(), Some(whole_title.into())));
        }
        if mapping.has(Field::Attributes) {
            entry.profile.clear_attributes = true;
            entry.profile.attributes =
                self.object(line, Field::Attributes)?.into_iter().map(|(name, value)| (name, Some(value))).collect();
        }
        for (name, columns) in &mapping.attributes {
            // Where variants share a handle, only an attribute's first column belongs to the variant. For the other
            // columns the product's row is preferred, because a product's images are spread over its rows.
            let rows = |at| {
                if at > 0 && mapping.variants == Variants::SameHandle { [parent, line] } else { [line, parent] }
            };
            let mut texts = columns.iter().enumerate().flat_map(|(at, column)| rows(at).map(|row| row.text(*column)));
            let value = texts.find(|text| !text.is_empty()).map(|text| self.unescaped(text));
            if value.is_some() || !variant.is_orphan {
                entry.profile.attributes.push((name.as_str().into(), value));
            }
        }
        Ok(())
    }

    /// Reads the barcode from the first barcode column that has a value. Zeros count as empty, because tills write 0
    /// for no barcode.
    pub(super) fn read_barcode(&mut self, line: &Line, entry: &mut Entry) {
        let mapping = self.mapping;
        let is_code =
            |cell: &&Cell| mapping.follows(Rule::Exact) || !cell.text().trim_matches(['0', '.', '\'']).is_empty();
        let cells = mapping.columns(Field::Barcode).filter_map(|column| line.cell(column)).filter(is_code);
        let is_false = |cell: &&Cell| mapping.false_barcodes.contains_key(cell.text());
        if cells.clone().any(|cell| is_false(&cell)) {
            self.notes.warn("barcodes without a digit, which are left out", line.number);
        }
        let mut cells = cells.filter(|cell| !is_false(cell));
        let first = cells.next().filter(|cell| !cell.text().is_empty());
        match first.map_or(Ok(None), |cell| self.identifier_in(cell, Field::Barcode)) {
            Ok(barcode) => entry.profile.barcode = mapping.has(Field::Barcode).then_some(barcode),
            Err(_) => {
                self.notes.add("barcodes that a spreadsheet has damaged or that are too long, left out", line.number);
            }
        }
        let text = first.map_or("", Cell::text);
        let keys = |text| barcodes::stored_keys(Some(text), None);
        if cells.any(|other| !keys(other.text()).any(|key| keys(text).any(|own| own == key))) {
            self.notes.warn("rows with a second barcode, which is left out because an item has one", line.number);
        }
    }

    pub(super) fn title(&mut self, variant: Variant<'_>, entry: &Entry) -> Result<Option<Arc<str>>, RowError> {
        let mapping = self.mapping;
        let is_variant =
            matches!(entry.profile.product, Some(Some(_))) && !variant.is_orphan && !mapping.follows(Rule::Exact);
        let options = if is_variant { entry.option_values() } else { Vec::new() };
        let rows = if options.is_empty() { [variant.line, variant.parent] } else { [variant.parent, variant.line] };
        let Some(cell) = rows.into_iter().find_map(|row| mapping.cell(row, Field::Title)) else { return Ok(None) };
        let title = self.text("title", cell, entry.line)?;
        let options = options.join(" / ");
        // In a text feed, Google's `structured_title` has its origin as a prefix, such as `default:`. Strip the prefix.
        let content = match title.split_once(':') {
            Some(("" | "default" | "trained_algorithmic_media", text)) if mapping.is_in(cell, "structured_title") => {
                text.trim_matches('"')
            }
            _ => &title,
        };
        let mut title = self.without_entities(content).into_owned();
        if self.options.shortens_titles {
            let room = MAX_TITLE.saturating_sub(options.len() + " - ".len());
            let short = prefix(title.lines().next().unwrap_or_default(), room).trim_end();
            if short != title {
                self.notes.add("titles that were shortened", entry.line);
                title = short.to_owned();
            }
        }
        if !options.is_empty() && !title.ends_with(&format!(" - {options}")) {
            title = format!("{title} - {options}");
        }
        if title.len() > MAX_TITLE {
            return Err(
                Code::LongTitle.with(format!("title has {} bytes, not 1 to {MAX_TITLE}: shorten it", title.len()))
            );
        }
        Ok(Some(title.into()))
    }

    fn topic(&mut self, Variant { line, parent, .. }: Variant<'_>) -> Result<Option<Arc<str>>, String> {
        let mapping = self.mapping;
        let cell = mapping.cell(line, Field::Topic).or(mapping.cell(parent, Field::Topic));
        let mut text = cell.map(|cell| self.text("topic", cell, line.number)).transpose()?;
        if let (Some(list), Some(separator)) = (&mut text, mapping.format.topic_separator) {
            let is_single = cell.is_some_and(|cell| mapping.is_in(cell, "Reporting Category"));
            *list = category_name(if is_single { list } else { first_of(list, separator) }).to_owned();
        }
        let facet =
            mapping.text(parent, Field::Facets).split('|').find_map(|facet| facet.trim().strip_prefix("category:"));
        let Some(topic) = text.as_deref().or(facet).filter(|topic| !topic.is_empty()) else { return Ok(None) };
        if topic.len() > MAX_TOPIC {
            if mapping.follows(Rule::Exact) {
                return Err(format!("topic has {} bytes, not 1 to {MAX_TOPIC}: shorten it", topic.len()));
            }
            self.notes.add("categories that are too long, shortened", line.number);
        }
        Ok(Some(prefix(&self.unescaped(&self.without_entities(topic)), MAX_TOPIC).into()))
    }

    fn text(&mut self, name: &str, cell: &Cell, line: u64) -> Result<String, String> {
        self.check_no_date(cell)?;
        let text = self.content(cell);
        values::text(name, text, |remark| _ = self.notes.add(remark, line))
    }

    pub(super) fn check_no_date(&self, cell: &Cell) -> Result<(), String> {
        if cell.kind == Kind::Date {
            return Err(format!("{}: format the column as text, and enter the value again", self.mapping.quote(cell)));
        }
        Ok(())
    }

    fn content<'a>(&self, cell: &'a Cell) -> &'a str {
        if cell.kind == Kind::Quoted && self.mapping.follows(Rule::Exact) { &cell.raw } else { cell.text() }
    }

    /// Decodes HTML entities. Shops that store their texts as HTML export `&amp;` for `&`.
    fn without_entities<'a>(&self, text: &'a str) -> Cow<'a, str> {
        let mut parts = text.split('&');
        let first = parts.next().unwrap_or_default();
        if first == text || self.mapping.follows(Rule::Exact) {
            return text.into();
        }
        let decoded = parts.map(|part| {
            let (name, rest) = part.split_once(';').unwrap_or_default();
            let entity = if name == "nbsp" { " ".to_owned() } else { format!("&{name};") };
            unescape(&entity).map_or_else(|_| format!("&{part}"), |character| format!("{character}{rest}"))
        });
        (first.to_owned() + &decoded.collect::<String>()).into()
    }

    pub(super) fn unescaped(&self, text: &str) -> Arc<str> {
        if !self.mapping.follows(Rule::Backslashes) {
            return text.into();
        }
        let parts: Vec<_> = text.split(r"\\n").map(|part| part.replace(r"\n", "\n").replace(r"\,", ",")).collect();
        parts.join(r"\n").into()
    }

    pub(super) fn identifier(&self, line: &Line, field: Field) -> Result<Option<Arc<str>>, String> {
        self.mapping.cell(line, field).map_or(Ok(None), |cell| self.identifier_in(cell, field))
    }

    /// Reads an identifier such as a SKU from a cell. One leading apostrophe is removed, because it only marks the
    /// value as text for spreadsheets.
    fn identifier_in(&self, cell: &Cell, field: Field) -> Result<Option<Arc<str>>, String> {
        self.check_no_date(cell)?;
        let text = self.content(cell);
        if values::is_destroyed(text) || cell.kind == Kind::Number && text.len() > EXACT_DIGITS {
            let advice = "format the column as text, and enter the value again";
            return Err(format!("{}, which a spreadsheet has damaged: {advice}", self.mapping.quote(cell)));
        }
        let as_formula = text.strip_prefix("=\"").and_then(|rest| rest.strip_suffix('"'));
        let text = text.strip_prefix('\'').or(as_formula).unwrap_or(text);
        if text.len() > MAX_IDENTIFIER && field != Field::Product {
            let cell = self.mapping.quote(cell);
            return Err(format!("{cell}…, which has more than {MAX_IDENTIFIER} bytes: shorten it"));
        }
        Ok((!text.is_empty()).then(|| bounded(text)))
    }
}

/// The first element of a list. A separator is part of an element if it follows a backslash, or ends the entity
/// `&amp;`.
fn first_of(list: &str, separator: char) -> &str {
    let is_within = |start: &str| start.ends_with('\\') || start.ends_with("&amp");
    list.match_indices(separator).map(|(at, _)| &list[..at]).find(|start| !is_within(start)).unwrap_or(list)
}

/// Cleans up a category name: removes the slash before Squarespace's paths, and the token of 24 characters that Square
/// appends to duplicate names.
fn category_name(text: &str) -> &str {
    let is_token =
        |token: &str| token.len() == 24 && token.bytes().all(|byte| byte.is_ascii_uppercase() || byte.is_ascii_digit());
    let parts = text.trim().strip_suffix(')').and_then(|text| text.rsplit_once(" ("));
    parts.filter(|(_, token)| is_token(token)).map_or(text, |(name, _)| name).trim().trim_start_matches('/')
}

/// Derives a source id from a handle and option values, such as `shirt/Blue/L`. Stores keep these ids, so the form must
/// never change. Option names are left out, because stock files may lack them.
pub(super) fn variant_id(handle: &str, options: &NamedTexts) -> Arc<str> {
    let parts = [handle].into_iter().chain(options.iter().map(|(_, value)| &**value));
    bounded(&parts.map(|part| part.replace('%', "%25").replace('/', "%2F")).collect::<Vec<_>>().join("/"))
}

/// Shortens an identifier that is too long, by replacing its end with a hash of the whole text.
pub(super) fn bounded(text: &str) -> Arc<str> {
    if text.len() <= MAX_IDENTIFIER {
        return text.into();
    }
    format!("{}#{:032x}", prefix(text, MAX_IDENTIFIER - 33), xxh3_128(text.as_bytes())).into()
}

fn prefix(text: &str, max_bytes: usize) -> &str {
    (0..=max_bytes.min(text.len())).rev().find_map(|end| text.get(..end)).unwrap_or_default()
}
