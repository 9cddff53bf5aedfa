//! Builds the answers that a question about columns offers to the user.

use super::{
    Mapping,
    looks::{self, values},
    support,
};
use crate::{
    Remedy, Setting,
    mapping::{field::Field, formats::Concern},
    messages::{escaping::shown, examples::examples, outline::key_of},
    reading::table::Line,
};

impl Concern {
    /// The fields that can supply this meaning. Questions offer the first of them.
    pub(super) fn fields(self) -> &'static [Field] {
        match self {
            Self::Price => &[Field::Price, Field::Cost, Field::LocalPrice],
            Self::SalePrice => &[Field::SalePrice],
            Self::Stock => &[Field::Quantity, Field::OnHand, Field::NewQuantity],
            Self::Visibility => &[Field::OnSale, Field::Status, Field::Archived],
        }
    }

    pub fn noun(self) -> &'static str {
        match self {
            Self::Price => "the price",
            Self::SalePrice => "a sale price",
            Self::Stock => "the stock",
            Self::Visibility => "what is on sale",
        }
    }

    /// The answer that no column has this meaning.
    pub fn none(self) -> Remedy {
        let result = match self {
            Self::Price => "new items are not on sale",
            Self::SalePrice => "no item is reduced",
            Self::Stock => "new items have 0 units",
            Self::Visibility => "every new item with a price is on sale",
        };
        let field = self.fields()[0].name().expect("it can be chosen");
        Remedy::new("column", format!("{field}="), format!("if none of these: {result}"))
    }
}

impl Mapping {
    pub(super) fn offer(&self, concern: Concern, column: usize, lines: &[Line]) -> Remedy {
        let has_numbers = || values(lines, column).iter().any(|text| looks::amount(text).is_some());
        let (field, condition) = match concern {
            Concern::Price => ("price", "is what a buyer pays"),
            Concern::SalePrice => ("sale_price", "is the reduced price"),
            Concern::Stock if self.is_delivery => ("quantity", "has the units that arrived"),
            Concern::Stock if has_numbers() => ("quantity", "is the stock"),
            Concern::Stock => ("in_stock", "says what is in stock"),
            Concern::Visibility if looks::hides(&self.names[column]) => ("hidden", "says what is hidden"),
            Concern::Visibility => ("on_sale", "says what is on sale"),
        };
        self.remedy(field, column, condition, lines)
    }

    /// The answer that all `columns` have one meaning, if the further ones share no sheet with the first.
    pub(super) fn as_one_column(&self, concern: Concern, columns: &[usize], lines: &[Line]) -> Option<Remedy> {
        let field = concern.fields()[0];
        let (first, others) = columns.split_first()?;
        let choice = |column: usize| format!("{}={}", field.name().unwrap_or_default(), key_of(&self.names, column));
        let condition = format!("if each is {} in its own sheets", concern.noun());
        let all = others
            .iter()
            .fold(Remedy::new("column", choice(*first), condition), |all, other| all.and("column", choice(*other)));
        others.iter().all(|other| self.is_apart(*other, field, lines)).then_some(all)
    }

    /// The answer that `columns` are the stock at several locations, if each heading names one, as `Shop qty` does.
    pub(super) fn as_locations(&self, columns: &[usize]) -> Option<Remedy> {
        let mut names = Vec::new();
        let mut settings = Vec::new();
        for column in columns {
            let name = support::place_in(&self.names[*column]).filter(|name| !names.contains(name))?;
            settings
                .push(Setting { name: "column", value: format!("quantity:{name}={}", key_of(&self.names, *column)) });
            names.push(name);
        }
        let condition = format!("if each is the stock of a location ({})", shown(&names.join(", ")));
        (names.len() > 1).then(|| Remedy { settings, condition, examples: Vec::new(), is_suggested: false })
    }

    /// The answer that `column` has the meaning `field`. It gives the column by its heading, or by its position if the
    /// heading would be ambiguous or unusable.
    pub(super) fn remedy(&self, field: &str, column: usize, condition: &str, lines: &[Line]) -> Remedy {
        let value = key_of(&self.names, column);
        let condition = format!("if {} {condition}", self.quoted(&[column], ""));
        Remedy { examples: examples(lines, column), ..Remedy::new("column", format!("{field}={value}"), condition) }
    }

    pub fn quoted(&self, columns: &[usize], between: &str) -> String {
        let name = |column: &usize| match shown(&self.names[*column]) {
            name if name.is_empty() => format!("column {}", column + 1),
            name => format!("\"{name}\""),
        };
        columns.iter().map(name).collect::<Vec<_>>().join(between)
    }
}
