//! Identifies an item in a URL path, either by its number or by `sku:` followed by its SKU.

use std::sync::Arc;

use catalog_model::{
    ItemNumber,
    v2::{Action, ItemPatch, ItemQuery, Opening, Outcome, SaleFilter, Withdrawal},
};

use crate::{
    body::check_identifier,
    page::parse_number,
    path,
    problem::Problem,
    refusals::{NO_SUCH_ITEM, refusal},
};

/// How a request names one item.
#[derive(Debug, Clone, PartialEq, Eq, Hash)]
pub enum ItemName {
    Number(ItemNumber),
    Sku(Arc<str>),
}

impl ItemName {
    /// Parses a path segment: an item number, or `sku:` followed by a SKU. An invalid segment gives 404.
    pub fn parse(segment: &str) -> Result<Self, Problem> {
        let name = path::decode(segment).and_then(|text| match text.strip_prefix("sku:") {
            Some(sku) => check_identifier("sku", sku).ok().map(|()| Self::Sku(sku.into())),
            None => parse_number(&text).ok().map(Self::Number),
        });
        name.ok_or_else(|| NO_SUCH_ITEM.because(format!("there is no item {segment:?}: give its number, or sku:SKU")))
    }

    /// The item number to put into a command. Returns 0 if the item is named by its SKU.
    pub fn number(&self) -> ItemNumber {
        if let Self::Number(number) = self { *number } else { 0 }
    }

    /// If the item is named by its SKU, adds the SKU to an action that was built with [`ItemName::number`]. The
    /// replicas resolve the SKU, so a retry gets the original outcome even if no item has that SKU any more.
    pub fn apply_to(&self, mut action: Action) -> Action {
        let Self::Sku(name) = self else { return action };
        match &mut action {
            Action::ChangeItem(ItemPatch { sku, .. })
            | Action::WithdrawItem(Withdrawal { sku, .. })
            | Action::Open(Opening { sku, .. }) => *sku = Some(name.clone()),
            Action::CountStock(count) => count.rows.iter_mut().for_each(|row| row.sku = Some(name.clone())),
            _ => {}
        }
        action
    }

    /// A list query that selects only this item, whether or not the item is on sale.
    pub fn query(&self) -> ItemQuery {
        let mut query = ItemQuery::new(None, None, None, Some(1));
        query.on_sale = SaleFilter::Any;
        match self {
            Self::Number(number) => query.numbers = Some(vec![*number]),
            Self::Sku(sku) => query.sku = Some(sku.to_string()),
        }
        query
    }

    /// The 404 error to return if no item has this number or SKU.
    pub fn unknown(&self) -> Problem {
        match self {
            Self::Number(number) => no_such_item(*number),
            Self::Sku(sku) => refusal(&Outcome::NoSuchSku { sku: sku.clone() }).with("skus", [&**sku]),
        }
    }
}

/// The 404 for an unknown item number.
pub fn no_such_item(item_number: u64) -> Problem {
    refusal(&Outcome::NoSuchItem { item_number })
}
