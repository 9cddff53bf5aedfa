//! Error documents as clients read them. Servers build them with [`crate::problem::Problem`].

use serde::{Deserialize, Serialize};
use utoipa::{
    ToSchema,
    openapi::{KnownFormat, ObjectBuilder, SchemaFormat, Type, schema::SchemaType},
};

use super::schema;
use crate::refusals::Refusal;

/// An error (RFC 9457). Which further fields it has depends on its `type`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct Problem {
    /// The error code as `/problems/<code>`. It is stable, so programs should check this field.
    #[schema(schema_with = problem_type)]
    pub r#type: String,
    /// The error code as a heading, such as `Out of stock`.
    pub title: String,
    /// The HTTP status.
    #[schema(minimum = 400, maximum = 599)]
    pub status: u16,
    /// One sentence for people: what is wrong and, where it helps, what to do.
    pub detail: String,
    /// The number of the item that the error is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: Option<u64>,
    /// The SKU of the item that the error is about, or the SKU that no item has.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// All SKUs of the request that no item has.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub skus: Option<Vec<String>>,
    /// With `out-of-stock`: every line that asks for more units than are left.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub lines: Option<Vec<ShortLine>>,
    /// The position of the refused row of a batch, from 0.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = Option<u32>, nullable = false)]
    pub index: Option<usize>,
    /// Units that were ordered.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub wanted: Option<u64>,
    /// Units that are left. With `discount-too-large` and `refund-too-large`, the greatest possible amount.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub left: Option<u64>,
    /// With `price-changed`: the item's current price.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub cost: Option<u64>,
    /// With `price-changed`: the highest price that the request accepted.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub max_unit_cost: Option<u64>,
    /// With `limit-reached`: the most units of the item that one customer may have.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub limit: Option<u64>,
    /// Units that the customer holds or has bought.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub has: Option<u64>,
    /// With `below-held`, the units that were counted. With `stock-changed`, the units that the store has.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub on_hand: Option<u64>,
    /// Units in holds. With `out-of-stock`, such units may become free again. The field is 0 until the upgrade to level
    /// 6 is finished.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Number)]
    pub held: Option<u64>,
    /// How many customers are in the item's waiting list.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub waiting: Option<u64>,
    /// When the item's sale opens.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(format = DateTime, nullable = false)]
    pub opens_at: Option<String>,
    /// True if the hold or order was cancelled.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub cancelled: Option<bool>,
    /// True if the hold was released, replaced, or ended by a count or a withdrawal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub released: Option<bool>,
    /// True if the hold has expired. An expired hold cannot be extended, but can still be bought.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub ended: Option<bool>,
    /// The right that the token needs.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(schema_with = right)]
    pub right: Option<String>,
    /// The current entity tag of the item.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub etag: Option<String>,
    /// With `compacted`: the oldest revision from which a client can still watch.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Revision)]
    pub oldest: Option<u64>,
    /// The cursor at which to resume reading the journal.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Cursor)]
    pub resume_after: Option<String>,
    /// With `index-not-ready`: the percentage of the order index that is built.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(maximum = 100, nullable = false)]
    pub percent: Option<u8>,
    /// The position of the refused order in a batch, or the id of the order that a hold has become.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(schema_with = order)]
    pub order: Option<serde_json::Value>,
    /// With `outcome-unknown`: the idempotency key with which to retry.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub idempotency_key: Option<String>,
    /// How many rows of a batch were refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(minimum = 1, nullable = false)]
    pub count: Option<u64>,
    /// The refused rows of a batch, at most the first 100.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(min_items = 1, max_items = 100, nullable = false)]
    pub items: Option<Vec<ProblemRow>>,
    /// The code of the location that the error is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::LocationCode)]
    pub location: Option<String>,
    /// Units that are sold and not shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub committed: Option<u64>,
    /// With `cancellation-unclear`: the units that were shipped and have not come back. With `return-unclear` and
    /// `counted-since`: the shipped units in question. With `shipments-changed`: all that were shipped.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub shipped: Option<u64>,
    /// The units on the shelf, including sold ones that are not shipped: as counted with `below-committed`, and as the
    /// store has them with `stock-changed` and `condition-needed`.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub on_shelf: Option<u64>,
    /// With `below-committed`: the ids of the oldest 20 orders that wait for the committed units.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub orders: Option<Vec<String>>,
    /// Units that a supplier has promised and that have not arrived.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub promised: Option<u64>,
    /// With `loss-unclear`: the units that the location owes, because they are sold but missing.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub owed: Option<u64>,
    /// With `returns-changed`: the units of the order that have been taken back.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub returned: Option<u64>,
    /// With `version-conflict`: the version of the channel's order that the store has.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub version: Option<u64>,
    /// The `id` of the order line that the error is about.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub line: Option<String>,
    /// The kit that `item_number` is a part of.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::ItemNumber)]
    pub kit: Option<u64>,
    /// With `erasure-unconfirmed`: what the setting would erase.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = super::ErasurePreview)]
    pub preview: Option<super::ErasurePreview>,
    /// With `below-zero`: true if the request takes back promised units that are already sold.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub promise_sold: Option<bool>,
    /// With a 429 or 503 for a write: why the server did nothing, without the advice that `detail` adds.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reason: Option<String>,
}

/// A refused row of a batch.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProblemRow {
    /// The row's position in the batch, from 0.
    #[schema(value_type = u32)]
    pub index: usize,
    /// The item number that the row had. For a row without a number: the number of the item that has the row's SKU or
    /// source id, or else 0.
    #[schema(value_type = f64)]
    pub item_number: serde_json::Number,
    /// Why the row was refused: `taken` or `withdrawn` for an item number that is in use, or else a sentence.
    pub why: String,
}

/// An order line that asks for more units than are left.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ShortLine {
    /// The number of the item that is short.
    #[schema(value_type = schema::ItemNumber)]
    pub item_number: u64,
    /// The item's SKU, if it has one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(value_type = schema::Identifier)]
    pub sku: Option<String>,
    /// Units that were ordered.
    #[schema(value_type = schema::Number)]
    pub wanted: u64,
    /// Units that are left.
    #[schema(value_type = schema::Number)]
    pub left: u64,
}

impl From<&catalog_model::v2::ShortLine> for ShortLine {
    fn from(line: &catalog_model::v2::ShortLine) -> Self {
        let sku = line.sku.as_deref().map(Into::into);
        Self { item_number: line.item_number, sku, wanted: line.wanted, left: line.left }
    }
}

/// What a type of problem means.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct ProblemType {
    /// The error code as `/problems/<code>`.
    pub r#type: String,
    /// The error code as a heading, such as `Out of stock`.
    pub title: String,
    /// The HTTP status of responses with this code.
    pub status: u16,
    /// What is wrong, and what to do.
    pub description: String,
}

fn problem_type() -> ObjectBuilder {
    let types = Refusal::all().map(|refusal| format!("/problems/{}", refusal.code));
    schema::string()
        .enum_values(Some(types))
        .description(Some("The stable error code. A GET of this path describes it."))
}

fn right() -> ObjectBuilder {
    schema::one_of(&super::RIGHTS).description(Some("The right that the token needs."))
}

fn order() -> ObjectBuilder {
    ObjectBuilder::new()
        .schema_type(SchemaType::from_iter([Type::Integer, Type::String]))
        .format(Some(SchemaFormat::KnownFormat(KnownFormat::Int32)))
        .description(Some(
            "The position of the order in a batch, from 0. For a hold that was bought, the id of its order.",
        ))
}
