//! Reads what a buyer pays: the price, or the sale price if that applies, with surcharges and discounts.

use catalog_model::MAX_NUMBER;
use money::{Currency, Decimal, PriceError, split_price};

use super::{
    Pricing, Reader, Variant,
    numbers::{PRICES, cells, separator},
};
use crate::{
    Faults, Notes, Sheet, ZeroPrice,
    entries::{
        amount_words::{are_final, divisions},
        values,
    },
    mapping::{
        currency_in,
        field::Field,
        formats::{Locations, Rule},
    },
    messages::{bad_rows::RowError, escaping::shown, faults::Code},
    reading::{
        header::plain,
        table::{Cell, Line},
    },
};

/// The largest number of decimals that any currency has.
pub(crate) const MAX_DECIMALS: u8 = 4;
/// 100 percent, scaled by [`MAX_DECIMALS`] decimal places.
const WHOLE: i128 = 1_000_000;

/// Fails if the file has prices and the store has no currency, or if the file names another currency anywhere. Warns
/// if the file names the currency of its `cost` column and the store has no currency.
pub(super) fn check_currency(
    sheet: &Sheet,
    variants: &[Variant<'_>],
    pricing: Pricing,
    notes: &mut Notes,
) -> Result<(), Faults> {
    let code = |sign| Currency::from_code(sign).map(Currency::code);
    let needs = |needed_currency, line, why| Faults {
        needed_currency,
        ..Faults::question(Code::Currency, line, why, Vec::new())
    };
    let Pricing::Store(currency) = pricing else { return Ok(()) };
    let mut named = cells(sheet, variants, &[Field::Currency]).map(|(line, cell)| (line, cell.text()));
    let Some((first, _)) = cells(sheet, variants, &PRICES).next() else {
        let is_other = |(_, sign): &(u64, &str)| currency.is_none_or(|currency| !currency.has_sign(sign));
        let Some((line, sign)) = named.find(is_other).filter(|_| sheet.mapping.has(Field::Cost)) else { return Ok(()) };
        let name = code(sign).map_or_else(|| shown(sign), Into::into);
        let Some(currency) = currency else {
            notes.caution(format!("the costs are in {name}, and the store has no currency: set it"));
            return Ok(());
        };
        let why = format!(
            "the file has costs in {name}, and the store sells in {currency}: convert them and change the column currency, or change the store's"
        );
        return Err(needs(code(sign), line, why));
    };
    let names = PRICES.iter().filter_map(|field| Some(&sheet.mapping.names[*sheet.mapping.fields.get(field)?]));
    // In a heading such as `Price [Tea Cup]`, the brackets name a location. `Cup` must not be read as the Cuban peso.
    let has_locations = matches!(sheet.mapping.format.locations, Locations::Prefixed(_));
    let names = names.filter(|name| !(has_locations && name.ends_with(']'))).filter_map(|name| currency_in(name));
    let in_prices =
        cells(sheet, variants, &PRICES).flat_map(|(line, cell)| split_price(cell.text()).0.map(|sign| (line, sign)));
    let in_prices =
        in_prices.filter(|(_, sign)| Currency::from_code(sign).is_some() || sign.parse().is_ok_and(money::is_symbol));
    let mut signs = names.map(|sign| (sheet.header.0, sign)).chain(named).chain(in_prices);
    let Some(currency) = currency else {
        let found = signs.find_map(|(_, sign)| code(sign));
        let why = "the file has prices, and the store has no currency yet".to_owned();
        return Err(needs(found, first, why));
    };
    let Some((line, sign)) = signs.find(|(_, sign)| !currency.has_sign(sign)) else { return Ok(()) };
    let why = format!(
        "the file has prices in {}, and the store sells in {currency}: convert them, or change the store's currency",
        shown(sign)
    );
    Err(needs(code(sign), line, why))
}

impl Reader<'_> {
    /// The price that a buyer pays for the row's item, in minor units. `None` if the row has no price.
    pub(super) fn cost(&mut self, variant: Variant<'_>) -> Result<Option<u64>, RowError> {
        let mapping = self.mapping;
        let line = variant.line;
        let is_zero_missing = self.options.zero_price == Some(ZeroPrice::Missing);
        if mapping.cell(line, Field::Cost).is_some() || mapping.has(Field::Cost) && mapping.follows(Rule::Exact) {
            let cost = values::number("cost", mapping.text(line, Field::Cost), 0)?;
            return Ok((cost > 0 || !is_zero_missing).then_some(cost));
        }
        if mapping.text(variant.parent, Field::Type).eq_ignore_ascii_case("auction") {
            self.notes.add("auctions, whose bids are no prices", line.number);
            return Ok(None);
        }
        if self.flag(line, Field::OpenPrice)?.or(self.flag(variant.parent, Field::OpenPrice)?) == Some(true) {
            return Ok(None);
        }
        let inherits = mapping.follows(Rule::ProductRow) && mapping.cell(line, Field::Price).is_none();
        let priced = if inherits { variant.parent } else { line };
        let is_local = mapping.cell(line, Field::LocalPrice).is_some();
        let regular = self.price(priced, if is_local { Field::LocalPrice } else { Field::Price })?;
        let regular = regular.map(|price| self.adjusted(price, variant)).transpose()?;
        let own_sale = self.price(line, Field::SalePrice)?;
        let mut sale = own_sale;
        if mapping.follows(Rule::ProductRow) && own_sale.is_none_or(|sale| sale == 0) {
            let of_product = self.price(variant.parent, Field::SalePrice)?.filter(|sale| *sale > 0);
            if of_product.is_some() && !inherits {
                let what = "variants with a price of their own, which their product's sale price does not change";
                self.notes.warn(what, line.number);
            }
            sale = if inherits { of_product } else { None };
        }
        if mapping.has(Field::SaleActive) && self.flag(line, Field::SaleActive)? != Some(true) {
            sale = None;
        }
        let cost = sale.map_or(regular, |sale| self.sale_or_regular(sale, regular, line));
        if std::mem::take(&mut self.has_rounded) {
            self.notes.warn("prices with more decimals than the currency, rounded", line.number);
        }
        if std::mem::take(&mut self.has_dropped_words) {
            self.notes.warn("prices with words after the amount, taken as that amount", line.number);
        }
        Ok(cost.filter(|cost| *cost > 0 || !is_zero_missing))
    }

    fn sale_or_regular(&mut self, sale: u64, regular: Option<u64>, line: &Line) -> Option<u64> {
        let mapping = self.mapping;
        if sale == 0 {
            self.notes.add("sale prices of 0, not used", line.number);
        } else if mapping.cell(line, Field::SaleStart).or(mapping.cell(line, Field::SaleEnd)).is_some() {
            self.notes.warn("sale prices with dates, not used", line.number);
        } else if mapping.follows(Rule::LowerPriceWins) && regular.is_some_and(|regular| (1..sale).contains(&regular)) {
            self.notes.warn("sale prices above the regular price, not used", line.number);
        } else {
            self.notes.warn("sale prices without dates, taken as the price", line.number);
            return Some(sale);
        }
        regular
    }

    /// Adds the variant's surcharge to a price, and subtracts its product's discount.
    fn adjusted(&mut self, price: u64, Variant { line, parent, .. }: Variant<'_>) -> Result<u64, RowError> {
        let mapping = self.mapping;
        let mut price = i128::from(price);
        if let Some(cell) = mapping.cell(line, Field::Surcharge) {
            let text = cell.text().trim_start_matches('\'');
            price += match text.strip_prefix(['-', '−']) {
                Some(reduction) => -i128::from(self.amount(cell, reduction)?),
                None => self.amount(cell, text)?.into(),
            };
        }
        if let Some(cell) = mapping.cell(parent, Field::Discount) {
            let percent =
                money::scaled(cell.text(), separator(cell, self.separators.prices), MAX_DECIMALS).map(i128::from);
            let before = price;
            price = match (&*plain(mapping.text(parent, Field::DiscountMode)), percent) {
                (_, Ok(0)) => price,
                ("amount", _) => price - i128::from(self.amount(cell, cell.text())?),
                ("percent", Ok(percent @ ..=WHOLE)) => (price * (WHOLE - percent) + WHOLE / 2).div_euclid(WHOLE),
                _ => {
                    let cell = mapping.quote(cell);
                    return Err(format!("{cell}, which must be an AMOUNT or a PERCENT of the price").into());
                }
            };
            if price != before {
                self.notes.warn("discounts, taken from the price", line.number);
            }
        }
        let price = u64::try_from(price).ok().filter(|price| *price <= MAX_NUMBER);
        let why = "with its surcharge and discount, the price is below 0 or too large: correct them";
        price.ok_or_else(|| why.to_owned().into())
    }

    fn price(&mut self, line: &Line, field: Field) -> Result<Option<u64>, RowError> {
        // Square writes "variable" for a price that is entered at the till.
        let cell = self.mapping.cell(line, field).filter(|cell| !cell.text().eq_ignore_ascii_case("variable"));
        cell.map(|cell| self.amount(cell, cell.text().trim_start_matches('\''))).transpose()
    }

    /// Parses `text`, which comes from `cell`, as an amount in minor units.
    fn amount(&mut self, cell: &Cell, text: &str) -> Result<u64, RowError> {
        let decimal = separator(cell, self.separators.prices);
        let mut amount = self.minor_units(text, decimal);
        for (start, words) in divisions(text) {
            if amount != Err(PriceError::Malformed) {
                break;
            }
            amount = self.minor_units(start, decimal);
            if amount.is_ok() {
                self.drop_words(cell, words)?;
            }
        }
        amount.map_err(|error| match (self.mapping.quote(cell), error) {
            (cell, PriceError::TooPrecise(_)) => {
                Code::TooPrecise.with(format!("{cell}, which has more decimals than the currency"))
            }
            (cell, PriceError::Malformed) => {
                let example = if decimal == Some(Decimal::Comma) { "12,50" } else { "12.50" };
                Code::NoPrice.with(format!("{cell}, which is not an amount such as {example}"))
            }
            (cell, error) => format!("{cell}, which {error}").into(),
        })
    }

    /// Fails unless the `words` after an amount can be ignored, or the user has chosen to ignore them. Words that only
    /// some rows have may mark those prices as different, so they always need the user's decision.
    fn drop_words(&mut self, cell: &Cell, words: &str) -> Result<(), RowError> {
        let is_clear = self.end_of_prices.ends_with(&words.to_ascii_lowercase()) && are_final(words);
        if !is_clear && !self.options.ignores_price_words {
            let why = format!("{}, so a buyer may have to pay another amount", self.mapping.quote(cell));
            return Err(Code::PriceWords.with(why));
        }
        self.has_dropped_words = true;
        Ok(())
    }

    fn minor_units(&mut self, text: &str, decimal: Option<Decimal>) -> Result<u64, PriceError> {
        let decimal = decimal.or_else(|| Decimal::shown_by(text));
        let number = split_price(text).1;
        let (mut amount, decimals) = match (self.pricing, split_price(text)) {
            (Pricing::Store(Some(currency)), _) => (currency.parse_with(text, decimal), currency.decimals()),
            (_, ([before, _], _)) if before.contains(['-', '−', '(']) => (Err(PriceError::Malformed), MAX_DECIMALS),
            _ => (money::scaled(number, decimal, MAX_DECIMALS), MAX_DECIMALS),
        };
        if self.options.rounds_prices && matches!(amount, Err(PriceError::TooPrecise(_))) {
            self.has_rounded = true;
            amount = rounded(number, decimal, decimals);
        }
        amount
    }
}

/// Rounds `number`, which has more than `decimals` decimal places, to minor units. Halves are rounded up.
fn rounded(number: &str, decimal: Option<Decimal>, decimals: u8) -> Result<u64, PriceError> {
    let (whole, fraction) = number.rsplit_once(['.', ',']).ok_or(PriceError::Malformed)?;
    let (kept, rest) = fraction.split_at_checked(decimals.into()).ok_or(PriceError::Malformed)?;
    let down = money::scaled(&format!("{}{kept}0", &number[..=whole.len()]), decimal, decimals)?;
    Ok((down + u64::from(rest >= "5")).min(MAX_NUMBER))
}
