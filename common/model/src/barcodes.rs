//! The one rule by which a scanned or typed code finds items. Replicas and the planning of files both use it.
//!
//! A lookup keeps its items under their [`stored_keys`], and passes that index to [`find`]. Stored texts are never
//! rewritten, and the rule takes no part in `apply`, so it can change without a level.

mod product_number;
mod wrappers;

pub use product_number::ProductNumber;

/// Something by which an item is found.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Hash)]
pub enum Key<'a> {
    /// The item's barcode is exactly this text.
    Barcode(&'a str),
    /// The item's SKU is exactly this text.
    Sku(&'a str),
    /// The item's barcode or SKU is a spelling of this number.
    Number(ProductNumber),
}

/// The distinct product numbers that `texts` spell. Nearly every text spells one or none, but eight digits can be both
/// an EAN-8 and a UPC-E.
pub fn product_numbers<'a>(texts: impl IntoIterator<Item = &'a str>) -> Vec<ProductNumber> {
    let mut numbers = Vec::new();
    for text in texts {
        let text = wrappers::without_symbology(text.trim());
        numbers.extend(wrappers::gtin_in(&text).and_then(ProductNumber::of_gtin));
        numbers.extend(ProductNumber::readings(&text));
    }
    numbers.sort_unstable();
    numbers.dedup();
    numbers
}

/// Whether `code` spells a product number with a right check digit.
pub fn is_product_number(code: &str) -> bool {
    !product_numbers([code]).is_empty()
}

/// The keys of an item that has this barcode and this SKU.
pub fn stored_keys<'a>(barcode: Option<&'a str>, sku: Option<&'a str>) -> impl Iterator<Item = Key<'a>> {
    let numbers = product_numbers(barcode.into_iter().chain(sku)).into_iter().map(Key::Number);
    barcode.map(Key::Barcode).into_iter().chain(sku.map(Key::Sku)).chain(numbers)
}

/// The keys that `code` asks for, in the groups that [`find`] tries in turn.
pub fn wanted_keys(code: &str) -> [Vec<Key<'_>>; 4] {
    let numbers = product_numbers([code]);
    let as_sku = (!numbers.is_empty()).then_some(Key::Sku(code));
    // Only the given code loses its add-on. Stored codes keep theirs, because issues of a magazine differ only in it.
    let shortened = numbers.iter().filter_map(|number| number.without_add_on()).map(Key::Number).collect();
    [vec![Key::Barcode(code)], Vec::from_iter(as_sku), numbers.into_iter().map(Key::Number).collect(), shortened]
}

/// The items that `code` means, in ascending order: those with exactly this barcode. If there are none and the code is
/// a product number: the item with exactly this SKU, or else the items with another spelling of the number, or else
/// those with the number but no add-on. The caller must not choose among several items by itself.
pub fn find<'a, T: Ord>(code: &'a str, items_with: impl Fn(Key<'a>) -> Vec<T>) -> Vec<T> {
    let mut groups = wanted_keys(code).into_iter().map(|keys| Vec::from_iter(keys.into_iter().flat_map(&items_with)));
    let mut items = groups.find(|items| !items.is_empty()).unwrap_or_default();
    items.sort_unstable();
    items.dedup();
    items
}
