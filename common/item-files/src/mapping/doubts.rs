//! The import never guesses about prices, stock or what is on sale. It refuses a file, and offers the possible
//! interpretations, if
//!
//! - no column with values was found for one of these meanings, but a skipped column looks as if it has that meaning,
//!   or
//! - in a table from no known system, a skipped column is as plausible as the column that was found.
//!
//! The import also asks about a skipped column that may say which items have tracked stock.
//!
//! A `--column` for the field answers the question, whether or not it names a column. "No column" is always one of the
//! offered answers.

use super::{
    Mapping, languages,
    looks::{self, values},
    support,
};
use crate::{
    Code, ExistingItems, Faults, Options, Remedy,
    entries::flags::flag,
    mapping::{
        field::Field,
        formats::{Concern, Rule},
    },
    reading::{header::plain, table::Line},
};

/// The maximum number of columns that one question offers as answers.
pub(super) const MAX_OFFERED: usize = 12;

pub(super) struct Doubt {
    pub why: String,
    pub remedies: Vec<Remedy>,
}

impl Mapping {
    /// Refuses a file that can be interpreted in more than one way. `header` is the line number of the column names.
    pub fn check_doubts(&self, header: u64, lines: &[Line], options: &Options) -> Result<(), Faults> {
        if !self.follows(Rule::Exact) && !self.format.essential.is_empty() {
            self.ask_about_columns(header, lines)?;
        }
        self.check_parts(lines)?;
        let missing = if options.reads_stock() && (self.is_delivery || self.only_updates) && !self.has_stock() {
            "no column is known to have the quantities"
        } else if options.existing == Some(ExistingItems::Prices) && !self.has_prices() {
            "no column is known to have the prices"
        } else if !self.has(Field::Title) && !self.has_prices() && !self.has_stock() {
            "no column is known to have the titles, the prices or the quantities"
        } else {
            return Ok(());
        };
        if self.is_probe {
            return Ok(());
        }
        let why = format!("{missing}: give the columns their meanings; the columns are: {}", self.found());
        Err(Faults::question(Code::NoMeanings, header, why, Vec::new()))
    }

    /// The skipped columns of a generic table whose headings allow them to be the missing price or stock.
    pub fn open_columns(&self) -> Vec<usize> {
        let is_missing =
            |concern: &Concern| !concern.fields().iter().any(|field| self.has(*field) || self.is_chosen(*field));
        let is_open = self.format.is_generic() && self.has(Field::Title);
        let missing: Vec<_> =
            [Concern::Price, Concern::Stock].into_iter().filter(|one| is_open && is_missing(one)).collect();
        let may_be = |name: &str, concern| looks::may_be(name, &["1"], concern) || support::is_name_of(name, concern);
        self.unused().filter(|column| missing.iter().any(|concern| may_be(&self.names[*column], *concern))).collect()
    }

    fn ask_about_columns(&self, header: u64, lines: &[Line]) -> Result<(), Faults> {
        if let Some(why) = self.renamed_column(lines) {
            return Err(Faults::question(Code::Column, header, why, Vec::new()));
        }
        let concerns = [Concern::Price, Concern::SalePrice, Concern::Stock, Concern::Visibility];
        let doubts = concerns.into_iter().filter_map(|concern| self.doubt(concern, lines)).chain(self.tracking(lines));
        let identity = [self.ask_about_title(header, lines), self.ask_about_sku(header, lines)];
        Faults::ask_all(identity.into_iter().flatten().chain(doubts.map(|Doubt { why, mut remedies }| {
            remedies.sort_by_key(|remedy| !remedy.is_suggested);
            Faults::question(Code::Column, header, why, remedies)
        })))
    }

    fn tracking(&self, lines: &[Line]) -> Option<Doubt> {
        if self.has(Field::Tracked) || self.is_chosen(Field::Tracked) || self.is_partial() {
            return None;
        }
        // A tracking column matters only if it contradicts the default, which is that every item is tracked.
        let matters = |column: usize, line: &Line| {
            !line.text(column).is_empty() && flag(line.text(column)) != Some(!looks::is_negated(&self.names[column]))
        };
        let is_candidate = |column: &usize| {
            looks::is_about_tracking(&self.names[*column]) && lines.iter().any(|line| matters(*column, line))
        };
        let columns: Vec<_> = self.unused().filter(is_candidate).take(MAX_OFFERED).collect();
        let readable =
            columns.iter().filter(|column| has_flags(lines, **column) && !looks::is_negated(&self.names[**column]));
        let offer = |column: &usize| {
            let is_supported = columns.len() == 1 && looks::has_values_of(&values(lines, *column), Concern::Visibility);
            self.remedy("tracked", *column, "says whose stock is tracked", lines).suggested(is_supported)
        };
        let mut remedies: Vec<_> = readable.map(offer).collect();
        remedies.push(Remedy::new("column", "tracked=", "if none of these: every new item is tracked"));
        let why = format!("{} may say whose stock is tracked", self.quoted(&columns, " or "));
        (!columns.is_empty()).then_some(Doubt { why, remedies })
    }

    /// Returns an error message if a known format's column seems to have been renamed: a skipped column's heading
    /// contains the expected name. This covers the columns whose absence no other check notices: modifiers of a price
    /// or a stock, and the second of two price columns where variants inherit their product's price.
    fn renamed_column(&self, lines: &[Line]) -> Option<String> {
        use Field::*;
        let modifiers = self.format.fields.iter().filter(|(field, names)| {
            let is_missed = match field {
                Surcharge | Discount | DiscountMode | SaleActive => !self.has(*field),
                Tracked => !self.has(Tracked) && self.tracking(lines).is_none_or(|doubt| doubt.remedies.len() == 1),
                Price => self.follows(Rule::ProductRow) && names.contains('|') && self.has(Price),
                _ => false,
            };
            is_missed && !self.is_chosen(*field) && !self.format.is_generic()
        });
        let names = modifiers.flat_map(|(_, names)| names.split('|'));
        names.filter(|name| !self.normalized.contains(&plain(name))).find_map(|name| {
            let is_like =
                |column: &usize| self.normalized[*column].contains(&plain(name)) && !values(lines, *column).is_empty();
            let column = self.quoted(&[self.unused().find(is_like)?], "");
            Some(format!("{column} may be the column {name} of {}: give it that name, or delete it", self.format.name))
        })
    }

    fn doubt(&self, concern: Concern, lines: &[Line]) -> Option<Doubt> {
        let is_partial = self.is_partial();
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
        // A known system exports all its columns even if the shop does not use them, so an empty column there is no
        // sign of a mistake.
        let has_values = |column: &usize| !self.format.is_generic() || says_something(&values(lines, *column), concern);
        let found = concern.fields().iter().filter_map(|field| self.fields.get(field)).copied().find(has_values);
        match found {
            Some(column) if self.format.is_generic() => self
                .competition(concern, column, lines)
                .or_else(|| self.trade_price(lines).filter(|_| concern == Concern::Price)),
            Some(_) => None,
            None => self.absence(concern, lines, is_partial),
        }
    }

    fn declares(&self, field: Field) -> bool {
        self.format.fields.iter().any(|(declared, _)| *declared == field)
    }

    fn absence(&self, concern: Concern, lines: &[Line], is_partial: bool) -> Option<Doubt> {
        let by_values =
            self.format.essential.contains(&concern) && (!is_partial || self.is_delivery || self.only_updates);
        let is_candidate = |column: &usize, by_values: bool| {
            let name = &self.names[*column];
            let values = values(lines, *column);
            let is_named = looks::is_named(name, concern)
                // If the file has no other price, a "sale price" may be the normal selling price.
                || concern == Concern::Price && looks::is_named(name, Concern::SalePrice);
            let is_plausible = looks::has_values_of(&values, concern);
            let matters = match concern {
                Concern::Visibility => values.iter().any(|text| flag(text) != Some(!looks::hides(name))),
                _ => says_something(&values, concern),
            };
            let has_states = matches!(concern, Concern::Stock | Concern::Visibility) && looks::has_few_values(&values);
            // Once the user has chosen the `in_stock` column, another column without numbers adds no information about
            // the stock.
            let is_answered = concern == Concern::Stock
                && self.is_chosen(Field::InStock)
                && !values.iter().any(|text| looks::is_count(text));
            let is_possible = match concern {
                _ if is_named || support::is_name_of(name, concern) => is_plausible || has_states,
                Concern::Price | Concern::Stock if self.format.is_generic() => {
                    by_values && looks::may_be(name, &values, concern)
                }
                _ => {
                    by_values
                        && is_plausible
                        && looks::is_unknown(name)
                        && (concern != Concern::Visibility || !is_always_no(&values))
                        && (concern != Concern::Price || values.iter().any(|text| looks::is_price(text)))
                }
            };
            matters && is_possible && !is_answered
        };
        let ignored = self.find(self.format.ignored);
        let is_open = |column: &usize| {
            (self.format.ignored.is_empty() || !ignored.contains(column))
                && !(looks::is_about_tracking(&self.names[*column]) && has_flags(lines, *column))
        };
        let mut columns: Vec<_> = self.unused().filter(is_open).filter(|at| is_candidate(at, by_values)).collect();
        // In a file without titles, only a heading can raise the question. But once it is raised, every column with
        // fitting values is offered.
        if !columns.is_empty() && self.format.is_generic() && self.format.essential.contains(&concern) {
            columns = self.unused().filter(is_open).filter(|at| is_candidate(at, true)).collect();
        }
        // If any candidate has numbers, drop the yes/no columns. Choosing one of those would leave the quantity
        // unknown.
        let has_counts = |column: &usize| values(lines, *column).into_iter().any(looks::is_count);
        if concern == Concern::Stock && columns.iter().any(has_counts) {
            columns.retain(has_counts);
        }
        if concern == Concern::Price && !columns.is_empty() {
            columns.extend(self.fields.get(&Field::SalePrice));
        }
        let supported = self.supported(concern, &columns, lines);
        // Rank candidates by their decimals: prices tend to have two, and quantities do not.
        let has_cents =
            |text: &str| money::split_price(text).1.rsplit_once(['.', ',']).is_some_and(|(_, cents)| cents.len() == 2);
        let is_unlikely = |column| values(lines, column).into_iter().any(has_cents) != (concern == Concern::Price);
        columns.sort_by_cached_key(|column| (looks::is_unknown(&self.names[*column]), is_unlikely(*column)));
        columns.truncate(MAX_OFFERED);
        // A column of unrecognised words raises the question, but is not offered as an answer, because its values could
        // not be parsed.
        let is_readable = |column: &&usize| match concern {
            Concern::Price | Concern::SalePrice => true,
            Concern::Stock => has_flags(lines, **column) || values(lines, **column).into_iter().any(looks::is_count),
            Concern::Visibility => has_flags(lines, **column),
        };
        let offer = |column: &usize| self.offer(concern, *column, lines).suggested(supported == Some(*column));
        let mut remedies: Vec<_> = columns.iter().filter(is_readable).map(offer).collect();
        let mut why = format!("{} may be {}", self.quoted(&columns, " or "), concern.noun());
        let has_stock = self.has_any(Concern::Stock.fields());
        if let Some(&cost) = self.find("cost").first()
            && concern == Concern::Price
            && self.format.is_generic()
            && (!is_partial || !has_stock)
        {
            let cost_is = "there is no price, and without all of item_number,title,topic,cost,quantity, cost is what the shop pays";
            why = if columns.is_empty() { cost_is.to_owned() } else { format!("{cost_is}; {why}") };
            remedies.push(self.remedy("price", cost, "has selling prices such as 12.50", lines));
            remedies.push(self.remedy("cost", cost, "has selling prices such as 1250", lines));
        }
        if remedies.is_empty() && columns.is_empty() {
            return None;
        }
        match concern {
            Concern::Price if self.format.is_generic() => {
                let others =
                    self.columns_of_amounts(lines).into_iter().map(|column| self.offer(concern, column, lines));
                let others =
                    Vec::from_iter(others.filter(|other| remedies.iter().all(|one| one.settings != other.settings)));
                remedies.extend(others);
            }
            Concern::Stock => remedies.extend(self.as_locations(&columns)),
            _ => {}
        }
        let mut without = concern.none();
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
            let is_other = |amount| Some(amount) != looks::amount(line.text(found));
            match concern {
                Concern::Visibility => flag(text) == Some(looks::hides(&self.names[column])) && is_on_sale(line),
                Concern::Stock => looks::amount(text).is_some_and(is_other),
                _ => looks::amount(text).is_some_and(|price| price > 0 && is_other(price)),
            }
        };
        let is_rival = |column: &usize| {
            let name = &self.names[*column];
            (looks::is_named(name, concern)
                || support::is_name_of(name, concern) && concern == Concern::Stock
                || self.is_delivery && looks::is_delivered(name)
                || self.is_translated && languages::means(name, concern.fields()[0]))
                && lines.iter().any(|line| differs(line, *column))
        };
        let columns: Vec<_> = [found].into_iter().chain(self.unused().filter(is_rival)).take(MAX_OFFERED).collect();
        let offers = columns.iter().map(|column| self.offer(concern, *column, lines));
        let together = self.as_one_column(concern, &columns, lines);
        let locations = self.as_locations(&columns).filter(|_| concern == Concern::Stock && together.is_none());
        (columns.len() > 1).then(|| Doubt {
            why: format!("{} disagree about {}", self.quoted(&columns, " and "), concern.noun()),
            remedies: together.into_iter().chain(offers).chain(locations).chain([concern.none()]).collect(),
        })
    }
}

/// Whether several values are all "no". Nobody imports a catalogue in which nothing is on sale, so such a column with
/// an unknown heading is not the status.
fn is_always_no(values: &[&str]) -> bool {
    values.len() > 1 && values.iter().all(|text| flag(text) == Some(false))
}

fn has_flags(lines: &[Line], column: usize) -> bool {
    lines.iter().any(|line| flag(line.text(column)).is_some())
}

/// Whether a column has informative values. A price column that has only zeros counts as empty.
fn says_something(values: &[&str], concern: Concern) -> bool {
    values.iter().any(|text| !matches!(concern, Concern::Price | Concern::SalePrice) || looks::amount(text) != Some(0))
}
