//! Named schemas of numbers and texts, for `#[schema(value_type = …)]`.

use catalog_model::{
    MAX_BUYER_TEXT, MAX_NUMBER, MAX_TITLE, MAX_TOPIC,
    v2::{MAX_IDENTIFIER, MAX_LOCATION_CODE, MAX_NAMED_TEXTS, MAX_REASON},
};
use utoipa::{
    PartialSchema, ToSchema,
    openapi::{KnownFormat, ObjectBuilder, RefOr, Schema, SchemaFormat, Type},
};

macro_rules! schemas {
    ($(#[doc = $doc:literal] $name:ident = $schema:expr;)*) => {$(
        #[doc = $doc]
        #[derive(Debug)]
        pub struct $name;

        impl PartialSchema for $name {
            fn schema() -> RefOr<Schema> {
                $schema.description(Some($doc.trim())).into()
            }
        }

        impl ToSchema for $name {}
    )*};
}

schemas! {
    /// A revision: the index of an entry in the Raft log, which identifies the store's state after that entry.
    Revision = integer(0);
    /// A price or a number of units.
    Number = integer(0).maximum(Some(MAX_NUMBER));
    /// A number of units, at least 1.
    Quantity = integer(1).maximum(Some(MAX_NUMBER));
    /// An amount of money, at least 1.
    Amount = integer(1).maximum(Some(MAX_NUMBER));
    /// An amount of money that can be negative.
    SignedAmount = integer(-(MAX_NUMBER as i64)).maximum(Some(MAX_NUMBER));
    /// A number of units to add, or to take away if negative.
    QuantityChange = integer(-(MAX_NUMBER as i64)).maximum(Some(MAX_NUMBER));
    /// The number of an item.
    ItemNumber = integer(1).maximum(Some(MAX_NUMBER));
    /// An item's title: 1 to 1,024 bytes.
    Title = text(MAX_TITLE);
    /// An item's topic (category): 1 to 256 bytes.
    Topic = text(MAX_TOPIC);
    /// An identifier, such as a SKU: 1 to 255 bytes, compared exactly.
    Identifier = text(MAX_IDENTIFIER);
    /// A variant's options, such as its size, by name and in order. Names and values total at most 512 bytes.
    Options = ObjectBuilder::new().additional_properties(Some(string())).max_properties(Some(MAX_NAMED_TEXTS));
    /// A short text, such as a customer id or a note: 1 to 255 characters.
    BuyerText = text(MAX_BUYER_TEXT);
    /// An idempotency key: 1 to 255 visible ASCII characters. Double quotes around a key are not part of it.
    Key = text(255).pattern(Some(r#"^([!#-~][!-~]*|"([!#-~]|[!-~]{2,})?)$"#));
    /// A reason, recorded in the journal: 1 to 255 characters. It is kept for ever, so leave personal data out.
    Reason = text(MAX_REASON);
    /// The shop's own number for an order: 1 to 255 characters. Erasure keeps it, so leave personal data out.
    Reference = text(MAX_REASON);
    /// A position in the journal. Store it as text, and do not compare or build cursors.
    Cursor = string();
    /// The kind of event that a journal entry records. Later versions may add kinds.
    EntryKind = one_of(&kind_names());
    /// The code of a location: 1 to 64 lower-case letters, digits, `-` and `_`.
    LocationCode = text(MAX_LOCATION_CODE).pattern(Some("^[a-z0-9][a-z0-9_-]*$"));
    /// The code of a sales channel: 1 to 64 lower-case letters, digits, `-` and `_`. It needs no registration.
    Channel = text(MAX_LOCATION_CODE).pattern(Some("^[a-z0-9][a-z0-9_-]*$"));
    /// A comma-separated list of entity tags, or `*`.
    EntityTags = string().pattern(Some(r#"^(\*|(W/)?"[^"]*"( *, *(W/)?"[^"]*")*)$"#));
}

/// The schema of a string that must be one of `values`.
pub fn one_of(values: &[&str]) -> ObjectBuilder {
    string().enum_values(Some(values.iter().copied()))
}

pub(crate) fn integer(minimum: i64) -> ObjectBuilder {
    let format = SchemaFormat::KnownFormat(KnownFormat::Int64);
    ObjectBuilder::new().schema_type(Type::Integer).format(Some(format)).minimum(Some(minimum))
}

pub(crate) fn string() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::String)
}

fn text(max_length: usize) -> ObjectBuilder {
    string().min_length(Some(1)).max_length(Some(max_length))
}

/// The names of all kinds of journal entries.
pub fn kind_names() -> Vec<&'static str> {
    catalog_model::v2::EntryKind::ALL.iter().map(|kind| kind.name()).collect()
}
