//! Finds the decimal separators. A whole column decides what its points and commas mean.

use money::{Decimal, PriceError, split_price};

use super::{Pricing, Variant};
use crate::{
    Faults, Remedy, Sheet,
    field::Field,
    formats::Rule,
    remarks::shown,
    table::{Cell, Kind},
};

pub(super) const PRICES: [Field; 3] = [Field::Price, Field::SalePrice, Field::LocalPrice];
const AMOUNTS: [Field; 5] = [Field::Price, Field::SalePrice, Field::LocalPrice, Field::Surcharge, Field::Discount];
pub(super) const QUANTITIES: [Field; 4] = [Field::Quantity, Field::NewQuantity, Field::OnHand, Field::Held];

/// The decimal separators of a file, as far as it shows them.
#[derive(Default)]
pub(super) struct Separators {
    pub prices: Option<Decimal>,
    pub quantities: Option<Decimal>,
}

/// The cells of some fields, in the rows of items and of their products.
pub(super) fn cells<'a>(
    sheet: &'a Sheet,
    variants: &'a [Variant<'a>],
    fields: &'a [Field],
) -> impl Iterator<Item = (u64, &'a Cell)> + Clone {
    let inherits = sheet.mapping.follows(Rule::ProductRow);
    let lines = variants.iter().flat_map(move |one| [one.line].into_iter().chain(inherits.then_some(one.parent)));
    lines.flat_map(move |line| {
        fields.iter().filter_map(move |field| Some((line.number, sheet.mapping.cell(line, *field)?)))
    })
}

impl Separators {
    pub fn of(sheet: &Sheet, variants: &[Variant<'_>], pricing: Pricing) -> Result<Self, Faults> {
        // Our own format has whole numbers, with errors of their own.
        let quantities = if sheet.mapping.follows(Rule::Exact) { &[] } else { &QUANTITIES[..] };
        let at_locations = variants.iter().flat_map(|Variant { line, .. }| {
            let columns = sheet.mapping.location_columns.iter().flat_map(|location| &location.columns);
            let cells =
                columns.filter_map(|column| line.cell(*column)).chain(sheet.mapping.cell(line, Field::Expected));
            cells.map(|cell| (line.number, cell))
        });
        let prices = decide(sheet, cells(sheet, variants, &AMOUNTS), |text| {
            // Only in a currency such as the dinar do prices have three decimals.
            let are_decimals = matches!(pricing, Pricing::Store(Some(currency)) if currency.decimals() >= 3);
            Err(if text.contains('.') == are_decimals { Decimal::Point } else { Decimal::Comma })
        })?;
        let likely = prices.unwrap_or(Decimal::Point);
        let is_known = sheet.mapping.follows(Rule::DecimalQuantities);
        let quantities = decide(sheet, cells(sheet, variants, quantities).chain(at_locations), |text| {
            let has_decimals = text.contains('.') == (likely == Decimal::Point);
            if is_known && has_decimals { Ok(likely) } else { Err(likely) }
        })?;
        Ok(Self { prices, quantities })
    }
}

fn ask(line: u64, why: String, likely: Decimal) -> Faults {
    let mut remedies = [("point", "1,234.50"), ("comma", "1.234,50")]
        .map(|(name, example)| Remedy::new("--decimal", name, format!("if numbers are written as in {example}")));
    remedies.rotate_left(usize::from(likely == Decimal::Comma));
    Faults::question(line, why, remedies.into())
}

/// For a number such as `1.250`, `in_doubt` gives the separator, or fails with the one to offer first. None is suggested.
fn decide<'a>(
    sheet: &Sheet,
    cells: impl Iterator<Item = (u64, &'a Cell)> + Clone,
    in_doubt: impl Fn(&str) -> Result<Decimal, Decimal>,
) -> Result<Option<Decimal>, Faults> {
    if sheet.options.decimal.is_some() {
        return Ok(sheet.options.decimal);
    }
    let mut texts = cells.filter(|(_, cell)| cell.kind != Kind::Number);
    let mut evidence = texts.clone().filter_map(|(line, cell)| Some((Decimal::shown_by(cell.text())?, line, cell)));
    let Some((decimal, first_line, first)) = evidence.next() else {
        let is_ambiguous =
            |cell: &Cell| money::scaled(split_price(cell.text()).1, None, 0) == Err(PriceError::Ambiguous);
        let Some((line, cell)) = texts.find(|(_, cell)| is_ambiguous(cell)) else { return Ok(None) };
        let why = format!(
            "{}, which {}: add --decimal point or --decimal comma",
            sheet.mapping.quote(cell),
            PriceError::Ambiguous
        );
        return in_doubt(cell.text()).map(Some).map_err(|likely| ask(line, why, likely));
    };
    let Some((_, line, cell)) = evidence.find(|(other, ..)| *other != decimal) else { return Ok(Some(decimal)) };
    if sheet.mapping.follows(Rule::Exact) {
        // Somebody has typed into our export in their own way, so each price must show its separator.
        return Ok(None);
    }
    let this = sheet.mapping.quote(cell);
    let first = shown(first.text());
    let advice = "use one decimal separator throughout; --decimal point or --decimal comma lists the rows to correct";
    Err(ask(line, format!("{this}, but line {first_line} has \"{first}\": {advice}"), decimal))
}

pub(super) fn separator(cell: &Cell, of_column: Option<Decimal>) -> Option<Decimal> {
    if cell.kind == Kind::Number { Some(Decimal::Point) } else { of_column }
}
