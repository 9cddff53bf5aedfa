//! The import never guesses about prices, stock or what is on sale. It refuses a file, and offers the possible readings, if
//!
//! * no column with values was found for one of them, while a skipped column looks like it, or
//! * in a table of no known system, a skipped column competes with the one that was found.
//!
//! It also asks about a skipped column that may say whose stock is tracked.
//!
//! A `--column` for the field, with or without a column, settles the doubt.

use super::{Mapping, languages, looks};
use crate::{
    Faults, Remedy,
    field::Field,
    flags::flag,
    formats::{Concern, Rule},
    header::plain,
    remarks::{escaped, shown},
    table::Line,
};

/// The most columns that one doubt offers.
pub(super) const MAX_OFFERED: usize = 6;

struct Doubt {
    why: String,
    remedies: Vec<Remedy>,
}

impl Concern {
    /// The first is the one to offer.
    fn fields(self) -> &'static [Field] {
        match self {
            Self::Price => &[Field::Price, Field::Cost, Field::LocalPrice],
            Self::SalePrice => &[Field::SalePrice],
            Self::Stock => &[Field::Quantity, Field::OnHand, Field::NewQuantity],
            Self::Visibility => &[Field::OnSale, Field::Status, Field::Archived],
        }
    }

    fn field_name(self) -> &'static str {
        self.fields()[0].name().expect("it can be chosen")
    }

    fn noun(self) -> &'static str {
        match self {
            Self::Price => "the price",
            Self::SalePrice => "a sale price",
            Self::Stock => "the stock",
            Self::Visibility => "what is on sale",
        }
    }

    fn without(self) -> &'static str {
        match self {
            Self::Price => "if the file has no prices: new items are not on sale",
            Self::SalePrice => "if no item is reduced",
            Self::Stock => "if the file has no stock: new items never run out",
            Self::Visibility => "if no column says what is on sale",
        }
    }
}

impl Mapping {
    /// Refuses a file that can be read in more than one way. `header` is the line of the names.
    pub fn check_doubts(&self, header: u64, lines: &[Line]) -> Result<(), Faults> {
        use Field::*;
        if !self.follows(Rule::Exact) && !self.format.essential.is_empty() {
            self.ask_about_columns(header, lines)?;
        }
        if self.has_any(&[Title, Cost, Price, SalePrice, LocalPrice]) || self.has_stock() {
            return Ok(());
        }
        let why = format!(
            "there is no title, price or stock: add --column title=COLUMN, price=COLUMN or quantity=COLUMN; the columns are: {}",
            self.found()
        );
        Err(Faults::question(header, why, self.title_choices(lines)))
    }

    fn ask_about_columns(&self, header: u64, lines: &[Line]) -> Result<(), Faults> {
        if let Some(why) = self.renamed_column(lines) {
            return Err(Faults::question(header, why, Vec::new()));
        }
        let concerns = [Concern::Price, Concern::SalePrice, Concern::Stock, Concern::Visibility];
        let doubts = concerns.into_iter().filter_map(|concern| self.doubt(concern, lines)).chain(self.tracking(lines));
        let column = |remedy: &Remedy| remedy.arguments[1].split_once('=').unwrap_or_default().1.to_owned();
        let mut taken = Vec::new();
        Faults::ask_all(doubts.map(|Doubt { why, mut remedies }| {
            // The first answers are suggested together, so they name different columns.
            remedies.sort_by_key(|remedy| taken.contains(&column(remedy)));
            taken.extend(remedies.first().map(column).filter(|name| !name.is_empty()));
            Faults::question(header, format!("{why}: say so with --column"), remedies)
        }))
    }

    fn tracking(&self, lines: &[Line]) -> Option<Doubt> {
        if self.has(Field::Tracked) || self.is_chosen(Field::Tracked) || !self.has(Field::Title) {
            return None;
        }
        // A column that agrees with the quantities would change nothing.
        let matters = |column: usize, line: &Line| {
            let is_counted = self.cell(line, Field::Quantity).or(self.cell(line, Field::OnHand)).is_some();
            !line.text(column).is_empty()
                && flag(line.text(column)) != Some(is_counted != looks::is_negated(&self.names[column]))
        };
        let is_candidate = |column: &usize| {
            looks::is_about_tracking(&self.names[*column]) && lines.iter().any(|line| matters(*column, line))
        };
        let columns: Vec<_> = self.unused().filter(is_candidate).take(MAX_OFFERED).collect();
        let readable =
            columns.iter().filter(|column| has_flags(lines, **column) && !looks::is_negated(&self.names[**column]));
        let mut remedies: Vec<_> =
            readable.map(|column| self.remedy("tracked", *column, "says whose stock is tracked")).collect();
        remedies.push(Remedy::new("--column", "tracked=", "if every item with a quantity is tracked"));
        let why = format!("{} may say whose stock is tracked", self.quoted(&columns, " or "));
        (!columns.is_empty()).then_some(Doubt { why, remedies })
    }

    /// A column that modifies a price or a stock has no rival by which it would be missed, and neither has the second of two
    /// prices if variants fall back on their product's. So this looks for its name in others.
    fn renamed_column(&self, lines: &[Line]) -> Option<String> {
        use Field::*;
        let modifiers = self.format.fields.iter().filter(|(field, names)| {
            let is_missed = match field {
                Surcharge | Discount | DiscountMode | SaleActive => !self.has(*field),
                Tracked => !self.has(Tracked) && self.tracking(lines).is_none_or(|doubt| doubt.remedies.len() == 1),
                Price => self.follows(Rule::ProductRow) && names.contains('|') && self.has(Price),
                _ => false,
            };
            is_missed && !self.is_chosen(*field)
        });
        let names = modifiers.filter(|_| !self.format.is_generic()).flat_map(|(_, names)| names.split('|'));
        names.filter(|name| !self.normalized.contains(&plain(name))).find_map(|name| {
            let is_like =
                |column: &usize| self.normalized[*column].contains(&plain(name)) && !values(lines, *column).is_empty();
            let column = self.quoted(&[self.unused().find(is_like)?], "");
            Some(format!("{column} may be the column {name} of {}: give it that name, or delete it", self.format.name))
        })
    }

    fn doubt(&self, concern: Concern, lines: &[Line]) -> Option<Doubt> {
        let is_partial = !self.has(Field::Title);
        let is_settled = match concern {
            Concern::Price | Concern::Stock => false,
            Concern::SalePrice => {
                self.has(Field::SalePrice) || !self.has(Field::Price) || !self.declares(Field::SalePrice)
            }
            Concern::Visibility => is_partial,
        };
        if is_settled || concern.fields().iter().any(|field| self.is_chosen(*field)) {
            return None;
        }
        // The export of a known system has its columns whether the shop uses them or not.
        let has_values = |column: &usize| !self.format.is_generic() || says_something(&values(lines, *column), concern);
        let found = concern.fields().iter().filter_map(|field| self.fields.get(field)).copied().find(has_values);
        match found {
            Some(column) if self.format.is_generic() => self.competition(concern, column, lines),
            Some(_) => None,
            None => self.absence(concern, lines, is_partial),
        }
    }

    fn declares(&self, field: Field) -> bool {
        self.format.fields.iter().any(|(declared, _)| *declared == field)
    }

    fn absence(&self, concern: Concern, lines: &[Line], is_partial: bool) -> Option<Doubt> {
        let by_values = self.format.essential.contains(&concern) && !is_partial;
        let is_candidate = |column: &usize| {
            let (name, values) = (&self.names[*column], values(lines, *column));
            let is_named = looks::is_named(name, concern)
                // Beside no other price, a "sale price" is what the item sells for.
                || concern == Concern::Price && looks::is_named(name, Concern::SalePrice);
            let is_plausible = looks::has_values_of(&values, concern);
            let matters = match concern {
                Concern::Visibility => values.iter().any(|text| flag(text) != Some(!looks::hides(name))),
                _ => says_something(&values, concern),
            };
            let has_states = matches!(concern, Concern::Stock | Concern::Visibility) && looks::has_few_values(&values);
            matters
                && if is_named {
                    is_plausible || has_states
                } else {
                    by_values
                        && is_plausible
                        && looks::is_unknown(name)
                        && (concern != Concern::Price || values.iter().any(|text| looks::is_price(text)))
                }
        };
        let ignored = self.find(self.format.ignored);
        let is_open = |column: &usize| {
            (self.format.ignored.is_empty() || !ignored.contains(column))
                && !(looks::is_about_tracking(&self.names[*column]) && has_flags(lines, *column))
        };
        let mut columns: Vec<_> = self.unused().filter(is_open).filter(is_candidate).collect();
        // Prices tend to have two decimals, and quantities do not.
        let has_cents =
            |text: &str| money::split_price(text).1.rsplit_once(['.', ',']).is_some_and(|(_, cents)| cents.len() == 2);
        let is_unlikely = |column| values(lines, column).into_iter().any(has_cents) != (concern == Concern::Price);
        columns.sort_by_cached_key(|column| (looks::is_unknown(&self.names[*column]), is_unlikely(*column)));
        columns.truncate(MAX_OFFERED);
        // Unknown words raise the doubt, but could not be read.
        let is_readable = |column: &&usize| match concern {
            Concern::Price | Concern::SalePrice => true,
            Concern::Stock => has_flags(lines, **column) || values(lines, **column).into_iter().any(looks::is_count),
            Concern::Visibility => has_flags(lines, **column),
        };
        let mut remedies: Vec<_> =
            columns.iter().filter(is_readable).map(|column| self.offer(concern, *column, lines)).collect();
        let mut why = format!("{} may be {}", self.quoted(&columns, " or "), concern.noun());
        let has_stock = self.has_any(Concern::Stock.fields());
        if let Some(&cost) = self.find("cost").first()
            && concern == Concern::Price
            && self.format.is_generic()
            && (!is_partial || !has_stock)
        {
            let cost_is = "there is no price, and without all of item_number,title,topic,cost,quantity, cost is what the shop pays";
            why = if columns.is_empty() { cost_is.to_owned() } else { format!("{cost_is}; {why}") };
            remedies.push(self.remedy("price", cost, "has selling prices such as 12.50"));
            remedies.push(self.remedy("cost", cost, "has selling prices such as 1250"));
        }
        if remedies.is_empty() && columns.is_empty() {
            return None;
        }
        let mut without = Remedy::new("--column", format!("{}=", concern.field_name()), concern.without());
        if concern == Concern::Visibility && self.has(Field::SalePrice) && !self.find("on_sale").is_empty() {
            without.condition = "if On Sale says whether the sale price applies".to_owned();
        }
        remedies.push(without);
        Some(Doubt { why, remedies })
    }

    fn competition(&self, concern: Concern, found: usize, lines: &[Line]) -> Option<Doubt> {
        let is_on_sale = |line: &Line| {
            let says = |field| flag(self.text(line, field));
            says(Field::OnSale) != Some(false)
                && says(Field::Status) != Some(false)
                && says(Field::Archived) != Some(true)
        };
        let differs = |line: &Line, column: usize| {
            let text = line.text(column);
            match concern {
                Concern::Visibility => flag(text) == Some(looks::hides(&self.names[column])) && is_on_sale(line),
                Concern::Stock => {
                    looks::amount(text).is_some_and(|units| Some(units) != looks::amount(line.text(found)))
                }
                _ => {
                    looks::amount(text).is_some_and(|price| price > 0 && Some(price) != looks::amount(line.text(found)))
                }
            }
        };
        let is_rival = |column: &usize| {
            let name = &self.names[*column];
            (looks::is_named(name, concern) || self.is_translated && languages::means(name, concern.fields()[0]))
                && lines.iter().any(|line| differs(line, *column))
        };
        let columns: Vec<_> = [found].into_iter().chain(self.unused().filter(is_rival)).take(MAX_OFFERED).collect();
        (columns.len() > 1).then(|| Doubt {
            why: format!("{} disagree about {}", self.quoted(&columns, " and "), concern.noun()),
            remedies: columns.iter().map(|column| self.offer(concern, *column, lines)).collect(),
        })
    }

    fn offer(&self, concern: Concern, column: usize, lines: &[Line]) -> Remedy {
        let has_numbers = || values(lines, column).iter().any(|text| looks::amount(text).is_some());
        match concern {
            Concern::Price => self.remedy("price", column, "is what a buyer pays"),
            Concern::SalePrice => self.remedy("sale_price", column, "is the reduced price"),
            Concern::Stock if has_numbers() => self.remedy("quantity", column, "is the stock"),
            Concern::Stock => self.remedy("in_stock", column, "says what is in stock"),
            Concern::Visibility if looks::hides(&self.names[column]) => {
                self.remedy("hidden", column, "says what is hidden")
            }
            Concern::Visibility => self.remedy("on_sale", column, "says what is on sale"),
        }
    }

    /// Names the column, or gives its position if the name would not find it.
    pub(super) fn remedy(&self, field: &str, column: usize, condition: &str) -> Remedy {
        let name = &self.names[column];
        let is_unique = self.names.iter().filter(|other| *other == name).count() == 1;
        let is_usable = is_unique && !name.is_empty() && name.parse::<usize>().is_err() && escaped(name) == *name;
        let value = if is_usable { name.clone() } else { (column + 1).to_string() };
        Remedy::new("--column", format!("{field}={value}"), format!("if {} {condition}", self.quoted(&[column], "")))
    }

    fn quoted(&self, columns: &[usize], between: &str) -> String {
        let name = |column: &usize| match shown(&self.names[*column]) {
            name if name.is_empty() => format!("column {}", column + 1),
            name => format!("\"{name}\""),
        };
        columns.iter().map(name).collect::<Vec<_>>().join(between)
    }
}

fn has_flags(lines: &[Line], column: usize) -> bool {
    lines.iter().any(|line| flag(line.text(column)).is_some())
}

pub(super) fn values(lines: &[Line], column: usize) -> Vec<&str> {
    lines.iter().map(|line| line.text(column)).filter(|text| !text.is_empty()).collect()
}

/// A column of prices that are all 0 says as little as an empty one.
fn says_something(values: &[&str], concern: Concern) -> bool {
    values.iter().any(|text| !matches!(concern, Concern::Price | Concern::SalePrice) || looks::amount(text) != Some(0))
}
