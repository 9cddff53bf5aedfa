//! Builds the answers that a question about columns offers to the user.

use super::{
    Mapping,
    looks::{self, values},
};
use crate::{
    Remedy,
    mapping::{field::Field, formats::Concern},
    messages::{escaping::shown, outline::key_of, summary::examples},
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
            Self::Stock => "new items never run out",
            Self::Visibility => "every new item with a price is on sale",
        };
        let field = self.fields()[0].name().expect("it can be chosen");
        Remedy::new("--column", format!("{field}="), format!("if none of these: {result}"))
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

    /// The answer `--column FIELD=COLUMN`. It gives the column by its heading, or by its position if the heading would
    /// be ambiguous or unusable.
    pub(super) fn remedy(&self, field: &str, column: usize, condition: &str, lines: &[Line]) -> Remedy {
        let value = key_of(&self.names, column);
        let condition = format!("if {} {condition}", self.quoted(&[column], ""));
        Remedy { examples: examples(lines, column), ..Remedy::new("--column", format!("{field}={value}"), condition) }
    }

    pub fn quoted(&self, columns: &[usize], between: &str) -> String {
        let name = |column: &usize| match shown(&self.names[*column]) {
            name if name.is_empty() => format!("column {}", column + 1),
            name => format!("\"{name}\""),
        };
        columns.iter().map(name).collect::<Vec<_>>().join(between)
    }
}
