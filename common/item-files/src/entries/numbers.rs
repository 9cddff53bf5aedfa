//! Detects the decimal separators of a file. Whether a point or a comma marks decimals is decided from whole columns,
//! not from single cells.

use money::{Decimal, PriceError, split_price};

use super::{Pricing, Variant};
use crate::{
    Code, Faults, Remedy, Sheet,
    mapping::{field::Field, formats::Rule},
    messages::escaping::shown,
    reading::table::{Cell, Kind},
};

pub(super) const PRICES: [Field; 3] = [Field::Price, Field::SalePrice, Field::LocalPrice];
const AMOUNTS: [Field; 5] = [Field::Price, Field::SalePrice, Field::LocalPrice, Field::Surcharge, Field::Discount];
const QUANTITIES: [Field; 4] = [Field::Quantity, Field::NewQuantity, Field::OnHand, Field::Held];

/// The decimal separators of a file's prices and quantities. `None` where the file does not reveal the separator.
#[derive(Default)]
pub(super) struct Separators {
    pub prices: Option<Decimal>,
    pub quantities: Option<Decimal>,
}

/// The non-empty cells of `fields` with their line numbers, from the rows of items and of the products that they
/// inherit from.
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
        // Skip the quantities of the store's own format, which must be whole numbers and have their own error messages.
        let quantities = if sheet.mapping.follows(Rule::Exact) { &[] } else { &QUANTITIES[..] };
        let at_locations = variants.iter().flat_map(|Variant { line, .. }| {
            let columns = sheet.mapping.location_columns.iter().flat_map(|location| &location.columns);
            let cells =
                columns.filter_map(|column| line.cell(*column)).chain(sheet.mapping.cell(line, Field::Expected));
            cells.map(|cell| (line.number, cell))
        });
        let prices = decide(sheet, cells(sheet, variants, &AMOUNTS), |text| {
            // A price such as `1.250` is likely to have three decimals only in a currency that has three, such as the
            // dinar.
            let are_decimals = matches!(pricing, Pricing::Store(Some(currency)) if currency.decimals() >= 3);
            Err(if text.contains('.') == are_decimals { Decimal::Point } else { Decimal::Comma })
        })?;
        let likely = prices.unwrap_or(Decimal::Point);
        let is_known = sheet.mapping.follows(Rule::DecimalQuantities);
        let quantities = decide(sheet, cells(sheet, variants, quantities).chain(at_locations), |text| {
            let has_decimals = text.contains('.') == (likely == Decimal::Point);
            // Beside a price such as `1,249.00`, the same separator in `1,200` groups thousands too.
            let groups_thousands = |(_, cell): (u64, &Cell)| cell.text().contains('.') && cell.text().contains(',');
            let is_clear = if has_decimals {
                is_known
            } else {
                prices.is_some() && cells(sheet, variants, &AMOUNTS).any(groups_thousands)
            };
            if is_clear { Ok(likely) } else { Err(likely) }
        })?;
        Ok(Self { prices, quantities })
    }
}

fn ask(line: u64, why: String, likely: Decimal) -> Faults {
    let mut remedies = [("point", "1,234.50"), ("comma", "1.234,50")]
        .map(|(name, example)| Remedy::new("decimal", name, format!("if numbers are written as in {example}")));
    remedies.rotate_left(usize::from(likely == Decimal::Comma));
    Faults::question(Code::Decimal, line, why, remedies.into())
}

/// Determines the decimal separator of `cells`, or fails with a question. For an ambiguous number such as `1.250`,
/// `in_doubt` returns the separator to use, or as an error the separator to offer first. The question suggests no
/// answer.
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
        let quoted = sheet.mapping.quote(cell);
        let why = format!("{quoted}, which {}", PriceError::Ambiguous);
        return in_doubt(cell.text()).map(Some).map_err(|likely| ask(line, why, likely));
    };
    let Some((_, line, cell)) = evidence.find(|(other, ..)| *other != decimal) else { return Ok(Some(decimal)) };
    if sheet.mapping.follows(Rule::Exact) {
        // Mixed separators in the store's own export come from manual edits, so each price is read by its own
        // separator.
        return Ok(None);
    }
    let this = sheet.mapping.quote(cell);
    let first = shown(first.text());
    let first_line = sheet.mapping.places.line(first_line);
    let advice = "use one decimal separator throughout; choosing one lists the rows to correct";
    Err(ask(line, format!("{this}, but line {first_line} has \"{first}\": {advice}"), decimal))
}

pub(super) fn separator(cell: &Cell, of_column: Option<Decimal>) -> Option<Decimal> {
    if cell.kind == Kind::Number { Some(Decimal::Point) } else { of_column }
}
