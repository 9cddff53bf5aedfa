//! Reads prices and quantities. A whole column decides what its points and commas mean.

use catalog_model::MAX_NUMBER;
use money::{Currency, Decimal, PriceError, split_price};

use super::{Pricing, Reader, Variant};
use crate::{
    Sheet, Unreadable,
    field::Field,
    formats::Rule,
    mapping::currency_in,
    remarks::shown,
    table::{Cell, Kind, Line},
    values,
};

const PRICES: [Field; 3] = [Field::Price, Field::SalePrice, Field::LocalPrice];
const QUANTITIES: [Field; 4] = [Field::Quantity, Field::NewQuantity, Field::OnHand, Field::Held];
const ASK_DECIMAL: &str = "add --decimal point or --decimal comma";
/// The most decimals of any currency.
const MAX_DECIMALS: u8 = 4;

/// Whether a cell is neither empty nor a system's word for "no count here".
pub fn has_quantity(text: &str) -> bool {
    !["", "not stocked", "parent", "unlimited"].iter().any(|word| text.eq_ignore_ascii_case(word))
}

/// The decimal separators of a file, as far as it shows them.
pub(super) struct Separators {
    prices: Option<Decimal>,
    quantities: Option<Decimal>,
}

fn cells<'a>(
    sheet: &'a Sheet,
    variants: &'a [Variant<'a>],
    fields: &'a [Field],
) -> impl Iterator<Item = (u64, &'a Cell)> {
    variants.iter().flat_map(move |one| {
        fields.iter().filter_map(move |field| Some((one.line.number, sheet.mapping.cell(one.line, *field)?)))
    })
}

impl Separators {
    pub fn of(sheet: &Sheet, variants: &[Variant<'_>]) -> Result<Self, Unreadable> {
        let decide = |fields: &[Field]| {
            let texts =
                cells(sheet, variants, fields).filter(|(_, cell)| cell.kind != Kind::Number && sheet.decimal.is_none());
            let mut evidence = texts.filter_map(|(line, cell)| Some((Decimal::shown_by(cell.text())?, line, cell)));
            let Some((decimal, first_line, first)) = evidence.next() else { return Ok(sheet.decimal) };
            let Some((_, line, cell)) = evidence.find(|(other, ..)| *other != decimal) else {
                return Ok(Some(decimal));
            };
            let (this, first) = (sheet.mapping.quote(cell), shown(first.text()));
            let advice =
                "use one decimal separator throughout; --decimal point or --decimal comma lists the rows to correct";
            Err(Unreadable { line, why: format!("{this}, but line {first_line} has \"{first}\": {advice}") })
        };
        Ok(Self { prices: decide(&PRICES)?, quantities: decide(&QUANTITIES)? })
    }
}

/// Refuses prices if the store has no currency, or the file names another one anywhere.
pub(super) fn check_currency(sheet: &Sheet, variants: &[Variant<'_>], pricing: Pricing) -> Result<(), Unreadable> {
    let (Pricing::Store(currency), Some((first, _))) = (pricing, cells(sheet, variants, &PRICES).next()) else {
        return Ok(());
    };
    let names = PRICES.iter().filter_map(|field| currency_in(&sheet.mapping.names[*sheet.mapping.fields.get(field)?]));
    let in_prices =
        cells(sheet, variants, &PRICES).flat_map(|(line, cell)| split_price(cell.text()).0.map(|sign| (line, sign)));
    let mut signs = (names.map(|sign| (sheet.header.0, sign)))
        .chain(cells(sheet, variants, &[Field::Currency]).map(|(line, cell)| (line, cell.text())))
        .chain(
            in_prices
                .filter(|(_, sign)| Currency::from_code(sign).is_some() || sign.parse().is_ok_and(money::is_symbol)),
        );
    let code = |sign| Currency::from_code(sign).map(Currency::code);
    let Some(currency) = currency else {
        let code = signs.find_map(|(_, sign)| code(sign)).unwrap_or("CODE, such as USD or EUR");
        let why = format!("the file has prices, and the store has no currency yet: run catalogctl currency {code}");
        return Err(Unreadable { line: first, why });
    };
    let Some((line, sign)) = signs.find(|(_, sign)| !currency.has_sign(sign)) else { return Ok(()) };
    let (code, sign) = (code(sign).unwrap_or("CODE"), shown(sign));
    let why = format!(
        "the file has prices in {sign}, and the store sells in {currency}: convert them, or run catalogctl currency {code}"
    );
    Err(Unreadable { line, why })
}

fn separator(cell: &Cell, of_column: Option<Decimal>) -> Option<Decimal> {
    if cell.kind == Kind::Number { Some(Decimal::Point) } else { of_column }
}

impl Reader<'_> {
    /// What a buyer pays, in minor units.
    pub(super) fn cost(&mut self, line: &Line) -> Result<Option<u64>, String> {
        let mapping = self.mapping;
        if mapping.cell(line, Field::Cost).is_some() || mapping.has(Field::Cost) && mapping.follows(Rule::Exact) {
            return values::number("cost", mapping.text(line, Field::Cost).as_bytes(), 0).map(Some);
        }
        let is_local = mapping.cell(line, Field::LocalPrice).is_some();
        let regular = self.price(line, if is_local { Field::LocalPrice } else { Field::Price })?;
        let Some(sale) = self.price(line, Field::SalePrice)? else {
            if regular == Some(0) {
                self.notes.add("rows with a price of 0, which are free", line.number);
            }
            return Ok(regular);
        };
        let (cost, note) = if mapping.cell(line, Field::SaleStart).or(mapping.cell(line, Field::SaleEnd)).is_some() {
            (regular, "sale prices with dates, not used")
        } else if sale == 0 {
            (regular, "sale prices of 0, not used")
        } else if mapping.follows(Rule::LowerPriceWins) && regular.is_some_and(|regular| (1..sale).contains(&regular)) {
            (regular, "sale prices above the regular price, not used")
        } else {
            (Some(sale), "sale prices without dates, taken as the price")
        };
        self.notes.add(note, line.number);
        Ok(cost)
    }

    fn price(&self, line: &Line, field: Field) -> Result<Option<u64>, String> {
        // Square's word for a price that is entered at the till.
        let Some(cell) = self.mapping.cell(line, field).filter(|cell| !cell.text().eq_ignore_ascii_case("variable"))
        else {
            return Ok(None);
        };
        let (text, decimal) = (cell.text().trim_start_matches('\''), separator(cell, self.separators.prices));
        let price = match (self.pricing, split_price(text)) {
            (Pricing::Store(Some(currency)), _) => currency.parse_with(text, decimal),
            (_, ([before, _], _)) if before.contains(['-', '−', '(']) => Err(PriceError::Malformed),
            (_, (_, number)) => money::scaled(number, decimal, MAX_DECIMALS),
        };
        price.map(Some).map_err(|error| match (self.mapping.quote(cell), error) {
            (cell, error @ PriceError::Ambiguous) => format!("{cell}, which {error}: {ASK_DECIMAL}"),
            (cell, PriceError::Malformed) if decimal == Some(Decimal::Comma) => {
                format!("{cell}, which is not an amount such as 12,50")
            }
            (cell, error) => format!("{cell}, which {error}"),
        })
    }

    pub(super) fn on_hand(&mut self, line: &Line) -> Result<Option<u64>, String> {
        let mapping = self.mapping;
        if mapping.follows(Rule::Exact) && mapping.has_any(&[Field::Quantity, Field::OnHand]) {
            let cell =
                |name: &str| QUANTITIES.into_iter().find(|field| field.name() == Some(name) && mapping.has(*field));
            return crate::rows::on_hand(|column| Some(mapping.text(line, cell(column.name())?).as_bytes())).map(Some);
        }
        if has_quantity(mapping.text(line, Field::NewOnHand)) {
            self.notes.add("values of On hand (new), not used because the count is Available", line.number);
        }
        // Square's way to stop counting an item.
        if mapping.text(line, Field::NewQuantity).eq_ignore_ascii_case("no") {
            return Ok(None);
        }
        for field in [Field::NewQuantity, Field::Quantity] {
            if let Some(units) = self.units(line, field)? {
                let sum = units + self.units(line, Field::Held)?.unwrap_or(0);
                return if sum > MAX_NUMBER {
                    Err("quantity plus held is more than 2^53".to_owned())
                } else {
                    Ok(Some(sum))
                };
            }
        }
        self.units(line, Field::OnHand)
    }

    fn units(&mut self, line: &Line, field: Field) -> Result<Option<u64>, String> {
        let Some(cell) = self.mapping.cell(line, field).filter(|cell| has_quantity(cell.text())) else {
            return Ok(None);
        };
        let text = cell.text().trim_start_matches('\'');
        let negative = text.strip_prefix(['-', '−']);
        match money::scaled(negative.unwrap_or(text), separator(cell, self.separators.quantities), 0) {
            Ok(_) if negative.is_some() => {
                self.notes.add("negative quantities, taken as 0", line.number);
                Ok(Some(0))
            }
            Ok(units) => Ok(Some(units)),
            Err(error @ PriceError::Ambiguous) => {
                Err(format!("{}, which {error}: {ASK_DECIMAL}", self.mapping.quote(cell)))
            }
            Err(_) => Err(format!("{}, not a whole number of units", self.mapping.quote(cell))),
        }
    }
}
