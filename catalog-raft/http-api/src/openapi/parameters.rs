//! The parameters of routes, for `params(…)`. A route accepts exactly the query parameters that it declares.

use catalog_model::{MAX_NUMBER, MAX_TOPIC};
use serde_json::json;
use utoipa::{
    IntoParams,
    openapi::{
        ObjectBuilder, Ref, Required, SchemaFormat, Type,
        path::{Parameter, ParameterBuilder, ParameterIn},
    },
};

use crate::{
    items::{DEFAULT_PAGE, MAX_PAGE},
    json::schema::{integer, one_of, string},
};

macro_rules! parameters {
    ($($(#[doc = $doc:literal])+ $type:ident = $location:ident($name:literal, $schema:expr $(, $example:expr)?);)*) => {$(
        $(#[doc = $doc])+
        #[derive(Debug)]
        pub struct $type;

        impl IntoParams for $type {
            fn into_params(_: impl Fn() -> Option<ParameterIn>) -> Vec<Parameter> {
                let parameter = parameter(ParameterIn::$location, $name, concat!($($doc),+)).schema(Some($schema));
                vec![parameter$(.example(Some(json!($example))))?.build()]
            }
        }
    )*};
}

parameters! {
    /// The item's number.
    ItemNumber = Path("n", named("ItemNumber"), 1);
    /// The order's id, or the `Idempotency-Key` that it was placed with, percent-encoded.
    OrderId = Path("id", named("Key"), "0198c5e0-0000-7000-8000-000000000001");
    /// The hold's id, or the `Idempotency-Key` that it was made with, percent-encoded.
    HoldId = Path("id", named("Key"), "0198c5e0-0000-7000-8000-000000000002");

    /// Only items of this topic. At most 256 bytes.
    Topic = Query("topic", string().max_length(Some(MAX_TOPIC)));
    /// Only titles in which each of these words begins a word. Case and accents do not matter. At most 256 bytes and
    /// 32 words.
    Search = Query("q", string().max_length(Some(256)));
    /// Only the item with this SKU.
    Sku = Query("sku", named("Identifier"));
    /// Only items with this barcode.
    Barcode = Query("barcode", named("Identifier"));
    /// Only the variants of this product.
    Product = Query("product", named("Identifier"));
    /// Only these items: up to 1,000 numbers, separated by commas. Without `limit` all are in one page, of one revision.
    Numbers = Query("numbers", string().pattern(Some("^[1-9][0-9]*(,[1-9][0-9]*)*$")));
    /// Lists the items that are on sale, the others, or both. `false` and `any` need the right `read`.
    OnSale = Query("on_sale", one_of(&["true", "false", "any"]).default(Some("true".into())));
    /// Only tracked items with at most this many units available. Such pages are not cached.
    MaxQuantity = Query("max_quantity", named("Number"));
    /// Only the orders of this customer, compared exactly.
    OrderCustomer = Query("customer", named("BuyerText"));
    /// Only those with a line for this item. They keep their other lines.
    WithItem = Query("item", named("ItemNumber"));
    /// Only orders in this state.
    InState = Query("state", named("OrderState"));
    /// Only entries of these kinds, separated by commas: `return,cancel`.
    EntryKinds = Query("kind", string());
    /// The start of the period, inclusive: a date such as `2026-12-01`, or an RFC 3339 time.
    FromTime = Query("from", string());
    /// The end of the period: a date, whose whole day is included, or an RFC 3339 time, which is not.
    ToTime = Query("to", string());
    /// The IANA name of the time zone in which days begin, such as `Europe/Berlin`.
    Zone = Query("zone", string().default(Some("UTC".into())));
    /// What a row stands for. `limit` and `offset` need `item`.
    GroupBy = Query("by", one_of(&["day", "item"]).default(Some("day".into())));
    /// How many of the best-selling items to skip.
    Offset = Query("offset", integer(0).maximum(Some(u32::MAX)));
    /// `next` of the previous page, or the `cursor` of an entry.
    AfterCursor = Query("after", named("Cursor"));
    /// The size of the page.
    Limit = Query("limit", integer(1).format(None).maximum(Some(MAX_PAGE)).default(Some(DEFAULT_PAGE.into())));
    /// Only numbers above this one: `next` of the previous page.
    AfterItem = Query("after", integer(0).maximum(Some(MAX_NUMBER)));
    /// `next` of the previous page, which was requested in the same `order`.
    AfterOrder = Query("after", string().pattern(Some(r"^[0-9]+\.[0-9]+$")));
    /// Only ids above this one: `next` of the previous page.
    AfterHold = Query("after", string().format(Some(SchemaFormat::Custom("uuid".to_owned()))));
    /// Only those of this customer, compared exactly.
    HoldCustomer = Query("customer", named("BuyerText"));
    /// Only those with this item.
    HoldItem = Query("item", named("ItemNumber"));
    /// Holds that have not ended, places that wait, or all that the store remembers.
    HoldStates = Query("state", one_of(&["held", "waiting", "any"]).default(Some("held".into())));
    /// The last revision that the client knows.
    AfterRevision = Query("after", named("Revision"));
    /// Which come first.
    SortOrder = Query("order", one_of(&["oldest", "newest"]).default(Some("oldest".into())));
    /// Adds `held`, `on_hand` and `per_customer` to each item. Such pages are not cached.
    WithStock = Query("stock", flag());
    /// Also ends the holds that contain the item.
    EndHolds = Query("end_holds", flag());
    /// `linearizable` shows every write that was acknowledged anywhere before the read began. Otherwise a read shows all
    /// that this front end has acknowledged or shown, and other writes within a second by default.
    Consistency = Query("read", one_of(&["linearizable"]));

    /// Reads a state at least as new as this `X-Revision` of an earlier response, from any front end. Waits until the
    /// deadline, then answers 503.
    MinRevision = Header("X-Min-Revision", named("Revision"));
    /// 412 unless the item has one of these tags. `*` requires only that it exists.
    IfMatch = Header("If-Match", named("EntityTags"));
    /// 412 if the item has one of these tags, or with `*` if it exists.
    IfNoneMatch = Header("If-None-Match", named("EntityTags"));
    /// Tags that the client has cached: 304 if one is still current.
    CachedTags = Header("If-None-Match", string());
    /// A request with the same key takes effect once. All clients share one space of keys. Placed orders are remembered
    /// for ever, other writes for at least 24 hours: a later retry may take effect again. Without a key the server makes
    /// a UUID, and returns it.
    IdempotencyKey = Header("Idempotency-Key", named("Key"));
    /// The `id` of the last event that the client has seen.
    LastEventId = Header("Last-Event-ID", named("Revision"));
    /// For the stream: the `id` of the last event that the client has seen. It overrides `after`.
    LastCursor = Header("Last-Event-ID", named("Cursor"));
}

fn parameter(location: ParameterIn, name: &str, description: &str) -> ParameterBuilder {
    let required = if location == ParameterIn::Path { Required::True } else { Required::False };
    ParameterBuilder::new().name(name).parameter_in(location).required(required).description(Some(description.trim()))
}

fn named(schema: &str) -> Ref {
    Ref::from_schema_name(schema)
}

fn flag() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::Boolean)
}
