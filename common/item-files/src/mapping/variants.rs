//! Finds the variants in a table from no known system: rows that repeat their product's title, or leave the title
//! empty.
//!
//! If each row has a different title, no variants are formed: having a size does not make a mug a variant.

use std::collections::{BTreeMap, HashMap, HashSet};

use icu_normalizer::ComposingNormalizerBorrowed;

use super::{Mapping, OptionName, looks};
use crate::{
    entries::values::is_blank,
    mapping::{field::Field, formats::Variants},
    reading::table::Line,
};

const OPTION: &str = "option opción opcion opção opzione optie attribut atribut propert propiedad propriété propriedade eigenschaft \
                      merkmal varia";
const NAME: &str = "name nombre nom nome naam";
const VALUE: &str = "value valor valeur wert waarde";

impl Mapping {
    /// Gives titles that look the same the spelling of the first, so that a non-breaking space or another encoding of
    /// an accent does not split a product in two.
    pub(super) fn unify_titles(&self, lines: &mut [Line]) {
        let Some(title) = self.fields.get(&Field::Title) else { return };
        let mut spellings = HashMap::<String, Box<str>>::new();
        for cell in lines.iter_mut().filter_map(|line| line.cells.iter_mut().find(|cell| cell.column == *title)) {
            let words: Vec<_> = cell.raw.split(is_blank).filter(|word| !word.is_empty()).collect();
            let look = ComposingNormalizerBorrowed::new_nfc().normalize(&words.join(" ")).into_owned();
            cell.raw.clone_from(spellings.entry(look).or_insert_with(|| cell.raw.clone()));
        }
    }

    pub(super) fn may_have_variants(&self) -> bool {
        !self.options.is_empty() || !self.numbered_options().is_empty()
    }

    pub(super) fn find_variants(&mut self, lines: &[Line]) {
        let Some(&title) = self.fields.get(&Field::Title) else { return };
        let numbered = if self.options.is_empty() { self.numbered_options() } else { Vec::new() };
        let columns: Vec<_> = self.options.iter().chain(&numbered).map(|(_, value)| *value).collect();
        let mut by_title = HashMap::<_, Vec<Vec<_>>>::new();
        for line in lines {
            let options: Vec<_> = columns.iter().map(|column| line.text(*column)).collect();
            if options.iter().any(|value| !value.is_empty()) {
                by_title.entry(line.text(title)).or_default().push(options);
            }
        }
        let has_untitled = by_title.remove("").is_some();
        // Rows with the same title and the same options are not variants. They differ in something else, such as their
        // brand.
        by_title.retain(|_, rows| rows.len() > 1 && rows.iter().collect::<HashSet<_>>().len() == rows.len());
        if !has_untitled && by_title.is_empty() {
            return;
        }
        self.options.extend(numbered);
        if self.is_chosen(Field::Product) && !self.has(Field::Product) {
            return;
        }
        let handle = self.fields.get(&Field::Product).copied();
        if !has_untitled {
            if handle.is_none() {
                self.product_titles.extend(by_title.into_keys().map(str::to_owned));
            }
        } else if let Some(handle) = handle.or_else(|| self.unused().find(|column| links(lines, *column, title))) {
            self.fields.insert(Field::Product, handle);
            self.variants = Variants::SameHandle;
        } else if self.continues_products(lines, title) {
            self.fields.insert(Field::Product, title);
            self.variants = Variants::RowAbove;
        }
    }

    /// Finds pairs of columns such as `Option 1 name` and `Option 1 value`.
    fn numbered_options(&self) -> Vec<(OptionName, usize)> {
        let mut pairs = BTreeMap::<String, [Option<usize>; 2]>::new();
        for column in self.unused().filter(|column| looks::has(&self.names[*column], OPTION)) {
            let name = &self.names[column];
            if let Some(part) = [NAME, VALUE].iter().position(|stems| looks::has(name, stems)) {
                pairs.entry(name.chars().filter(char::is_ascii_digit).collect()).or_default()[part] = Some(column);
            }
        }
        pairs.into_values().filter_map(|[name, value]| Some((OptionName::Column(name?), value?))).collect()
    }

    /// Whether each row without a title continues the product above it: both that row and the previous row have
    /// options. Otherwise the row may be a product whose title was forgotten.
    fn continues_products(&self, lines: &[Line], title: usize) -> bool {
        let has_options = |line: &Line| self.options.iter().any(|(_, column)| !line.text(*column).is_empty());
        let is_untitled = |line: &Line| line.text(title).is_empty();
        let mut products = HashSet::new();
        lines.first().is_some_and(|first| !is_untitled(first))
            && lines.windows(2).all(|pair| !is_untitled(&pair[1]) || pair.iter().all(has_options))
            && lines.iter().filter(|line| !is_untitled(line)).all(|line| products.insert(line.text(title)))
    }
}

/// Whether `column` works as a handle: its value in each row without a title matches exactly one row that has a title.
fn links(lines: &[Line], column: usize, title: usize) -> bool {
    let (untitled, titled): (Vec<_>, Vec<_>) = lines.iter().partition(|line| line.text(title).is_empty());
    let handles: HashSet<_> = titled.iter().map(|line| line.text(column)).filter(|text| !text.is_empty()).collect();
    handles.len() == titled.len() && untitled.iter().all(|line| handles.contains(line.text(column)))
}
