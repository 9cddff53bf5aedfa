//! Reads quantities, and finds the decimal separators. A whole column decides what its points and commas mean.

use catalog_model::MAX_NUMBER;
use money::{Decimal, PriceError, split_price};

use super::{Pricing, Reader, Variant};
use crate::{
    Faults, Remedy, Sheet,
    amount_words::quantity_among_words,
    bad_rows::{Cause, RowError},
    field::Field,
    flags::has_quantity,
    formats::Rule,
    remarks::shown,
    table::{Cell, Kind, Line},
};

pub(super) const PRICES: [Field; 3] = [Field::Price, Field::SalePrice, Field::LocalPrice];
const AMOUNTS: [Field; 5] = [Field::Price, Field::SalePrice, Field::LocalPrice, Field::Surcharge, Field::Discount];
const QUANTITIES: [Field; 4] = [Field::Quantity, Field::NewQuantity, Field::OnHand, Field::Held];

/// The decimal separators of a file, as far as it shows them.
#[derive(Default)]
pub(super) struct Separators {
    pub prices: Option<Decimal>,
    quantities: Option<Decimal>,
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
    let (this, first) = (sheet.mapping.quote(cell), shown(first.text()));
    let advice = "use one decimal separator throughout; --decimal point or --decimal comma lists the rows to correct";
    Err(ask(line, format!("{this}, but line {first_line} has \"{first}\": {advice}"), decimal))
}

pub(super) fn separator(cell: &Cell, of_column: Option<Decimal>) -> Option<Decimal> {
    if cell.kind == Kind::Number { Some(Decimal::Point) } else { of_column }
}

impl Reader<'_> {
    pub(super) fn on_hand(&mut self, line: &Line) -> Result<Option<u64>, RowError> {
        let mapping = self.mapping;
        if mapping.follows(Rule::Exact) && mapping.has_any(&[Field::Quantity, Field::OnHand]) {
            let cell =
                |name: &str| QUANTITIES.into_iter().find(|field| field.name() == Some(name) && mapping.has(*field));
            return Ok(Some(crate::rows::on_hand(|column| Some(mapping.text(line, cell(column.name())?).as_bytes()))?));
        }
        if has_quantity(mapping.text(line, Field::NewOnHand)) {
            self.notes.warn("values of On hand (new), not used because the count is Available", line.number);
        }
        // Square's way to stop counting an item.
        if mapping.text(line, Field::NewQuantity).eq_ignore_ascii_case("no") {
            return Ok(None);
        }
        let on_hand = self.units(line, Field::OnHand)?;
        for field in [Field::NewQuantity, Field::Quantity] {
            let Some(units) = self.units(line, field)? else { continue };
            return match (units + self.units(line, Field::Held)?.unwrap_or(0), on_hand) {
                (sum, _) if sum > MAX_NUMBER => Err("quantity plus held is more than 2^53".to_owned().into()),
                (sum, Some(on_hand)) if sum != on_hand => Err(format!(
                    "{on_hand} are on hand, but the quantity is {sum}: skip the wrong one with --column on_hand= or \
                     --column quantity="
                )
                .into()),
                (sum, _) => Ok(Some(sum)),
            };
        }
        Ok(on_hand)
    }

    fn units(&mut self, line: &Line, field: Field) -> Result<Option<u64>, RowError> {
        self.units_in(line, self.mapping.cell(line, field))
    }

    pub(super) fn units_in(&mut self, line: &Line, cell: Option<&Cell>) -> Result<Option<u64>, RowError> {
        let Some(cell) = cell.filter(|cell| has_quantity(cell.text())) else {
            return Ok(None);
        };
        let text = cell.text().trim_start_matches('\'');
        let number = quantity_among_words(text);
        if number.is_some() && !self.options.ignores_stock_words {
            return Err(Cause::StockWords.with(format!("{}, not a plain number of units", self.mapping.quote(cell))));
        }
        if number.is_some() {
            self.notes.warn("quantities with words or signs, taken as their number", line.number);
        }
        let text = number.unwrap_or(text);
        let negative = text.strip_prefix(['-', '−']);
        let (digits, decimal) = (negative.unwrap_or(text), separator(cell, self.separators.quantities));
        let mut units = money::scaled(digits, decimal, 0);
        if self.options.rounds_down && units == Err(PriceError::TooPrecise(0)) {
            self.notes.warn("quantities with a fraction, rounded down", line.number);
            let (whole, _) = digits.rsplit_once(['.', ',']).unwrap_or_default();
            units = if whole.is_empty() { Ok(0) } else { money::scaled(whole, decimal, 0) };
        }
        match units {
            Ok(1..) if negative.is_some() && self.mapping.is_delivery => Err(format!(
                "{}, and a delivery only adds units: remove the row, and write off the returned units separately",
                self.mapping.quote(cell)
            )
            .into()),
            Ok(_) if negative.is_some() => {
                self.notes.warn("negative quantities, taken as 0", line.number);
                Ok(Some(0))
            }
            Ok(units) => Ok(Some(units)),
            Err(error) => {
                let why = format!("{}, not a whole number of units", self.mapping.quote(cell));
                Err(match error {
                    PriceError::TooPrecise(_) => Cause::Fraction.with(format!("{why}, but a fraction")),
                    // Without this value, a delivery or a sum of locations would be wrong.
                    _ if self.mapping.is_delivery || self.mapping.all_locations.is_some() => why.into(),
                    _ => Cause::NoQuantity.with(why),
                })
            }
        }
    }
}
