//! The parameters of routes, for `params(…)`. A route accepts exactly the query parameters that it declares.

use catalog_model::{MAX_NUMBER, MAX_TOPIC, v2::MAX_ERASE_AFTER_DAYS};
use serde_json::json;
use utoipa::{
    IntoParams,
    openapi::{
        ArrayBuilder, KnownFormat, ObjectBuilder, OneOfBuilder, Ref, Required, SchemaFormat, Type,
        path::{Parameter, ParameterBuilder, ParameterIn},
    },
};

use crate::{
    items::{MAX_PAGE, MAX_PRODUCTS, MAX_SKUS},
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
    /// The item's number, or `sku:` and its SKU, percent-encoded.
    ItemNumber = Path("n", number_or_sku(), 1);
    /// The subscription's id.
    WebhookId = Path("id", named("Key"), "0198c5e0-0000-7000-8000-000000000003");
    /// The last part of the problem's `type`.
    ProblemCode = Path("code", string(), "out-of-stock");
    /// The order's id, or the `Idempotency-Key` that it was placed with, percent-encoded.
    OrderId = Path("id", named("Key"), "0198c5e0-0000-7000-8000-000000000001");
    /// The hold's id, or the `Idempotency-Key` that it was made with, percent-encoded.
    HoldId = Path("id", named("Key"), "0198c5e0-0000-7000-8000-000000000002");
    /// The shipment's number in its order.
    ShipmentId = Path("shipment", integer(1), 1);
    /// The value of `erase_after_days` to try.
    RetentionDays = Path("days", integer(1).maximum(Some(MAX_ERASE_AFTER_DAYS)), 730);
    /// The location's code.
    LocationCode = Path("code", named("LocationCode"), "berlin");
    /// The channel's code.
    ChannelCode = Path("channel", named("Channel"), "etsy");
    /// The order's number in the channel, percent-encoded.
    OrderNumber = Path("number", named("Reference"), "1042");

    /// Makes `quantity`, and with `stock=true` the other figures, those of this location. `max_quantity` and `in_stock`
    /// are about it too. Such pages are not cached.
    StockAt = Query("location", named("LocationCode"));
    /// Only those that concern this location. With `fulfilment=unshipped`: orders with units left to ship there.
    AtLocation = Query("location", named("LocationCode"));
    /// `unshipped` lists all orders with something left to ship, also those that are partly shipped.
    InFulfilment = Query("fulfilment", named("Fulfilment"));
    /// Only what concerns the orders of this channel.
    OfChannel = Query("channel", named("Channel"));
    /// Only channels' orders with a line that names an unknown item, and would change its stock.
    Unmatched = Query("unmatched", flag());
    /// Only orders with units left to ship: `true` lists those without `waiting_for`, and `false` those with it. With
    /// `location`, only the units there count.
    ReadyToShip = Query("ready", flag());
    /// Only items that owe units. Such pages are not cached.
    Owing = Query("owed", flag());
    /// Only items with promised units. Such pages are not cached.
    Promising = Query("promised", flag());
    /// Only items of this topic. At most 256 bytes.
    Topic = Query("topic", string().max_length(Some(MAX_TOPIC)));
    /// Only titles in which each of these words begins a word. Case and accents do not matter. At most 256 bytes and
    /// 32 words.
    Search = Query("q", string().max_length(Some(256)));
    /// `fuzzy` also finds plurals, words that are joined or divided, words inside text without spaces, parts of SKUs, barcodes,
    /// topics, vendors, tags and options. It ignores filler words, and corrects one typo in an unknown word.
    Matching = Query("match", one_of(&["prefix", "fuzzy"]));
    /// What to sort by; `-` reverses it. `relevance` puts the best match first, and needs `q` and `match=fuzzy`.
    SortItems = Query("sort", one_of(&["title", "-title", "cost", "-cost", "quantity", "-quantity", "relevance"]));
    /// Only items that are not tracked, or have units available that are not kept for what another location owes.
    InStock = Query("in_stock", flag());
    /// Only orders whose id ends in these eight hexadecimal digits. There is no index for that, so pages may be empty.
    IdSuffix = Query("id_suffix", string().pattern(Some("^[0-9a-fA-F]{8}$")));
    /// Only the items with these SKUs: repeat it for up to 200. Without `limit` all are in one page, of one revision.
    Sku = Query("sku", ArrayBuilder::new().items(named("Identifier")).max_items(Some(MAX_SKUS)));
    /// `false` leaves out `attributes`, which can be most of an item.
    WithAttributes = Query("attributes", flag());
    /// Only those with this `reference`, compared exactly.
    WithReference = Query("reference", named("Reference"));
    /// Only orders with a shipment that has this reference, compared exactly, and is not cancelled.
    ShipmentReference = Query("shipment_reference", named("Reference"));
    /// `next` of the previous page. Without it, all items are listed.
    AfterChange = Query("after", string());
    /// Only items with this barcode.
    Barcode = Query("barcode", named("Identifier"));
    /// Only the variants of these products: repeat it for up to 200. Pages of several products are not cached.
    Product = Query("product", ArrayBuilder::new().items(named("Identifier")).max_items(Some(MAX_PRODUCTS)));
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
    /// Whether what was sold in kits counts under their `parts`, which is the default, or under the `whole` kits.
    KitsAs = Query("kits", one_of(&["parts", "whole"]));
    /// How many of the best-selling items to skip.
    Offset = Query("offset", integer(0).maximum(Some(u32::MAX)));
    /// `next` of the previous page, or the `cursor` of an entry.
    AfterCursor = Query("after", named("Cursor"));
    /// The size of the page; 100 if it is left out.
    // Generated clients would always send a `default`, also where no limit applies.
    Limit = Query("limit", integer(1).format(Some(SchemaFormat::KnownFormat(KnownFormat::Int32))).maximum(Some(MAX_PAGE)));
    /// `next` of the previous page. Without `sort` it is a number, and only greater ones are listed.
    AfterItem = Query("after", number_or_cursor());
    /// `next` of the previous page, which was requested in the same `order`.
    AfterOrder = Query("after", string().pattern(Some(r"^[0-9]+\.[0-9]+$")));
    /// Only ids above this one: `next` of the previous page.
    AfterHold = Query("after", string().format(Some(SchemaFormat::Custom("uuid".to_owned()))));
    /// Only those of this customer, compared exactly.
    HoldCustomer = Query("customer", named("BuyerText"));
    /// Only those with this item.
    HoldItem = Query("item", named("ItemNumber"));
    /// Only those that the token with this name has made. The token may have been removed since.
    HeldBy = Query("by", named("Identifier"));
    /// `next` of the previous response.
    AfterPreview = Query("after", string());
    /// Holds that have not ended, places that wait, or all that the store remembers.
    HoldStates = Query("state", one_of(&["held", "waiting", "any"]).default(Some("held".into())));
    /// The last revision that the client knows.
    AfterRevision = Query("after", named("Revision"));
    /// Which come first.
    SortOrder = Query("order", one_of(&["oldest", "newest"]).default(Some("oldest".into())));
    /// Adds `held`, `on_hand`, `sellable` and the other figures of its stock to each item.
    WithStock = Query("stock", flag());
    /// Takes free units although others wait for them, or the item is paused or not open yet. Needs the rights `buy` and `edit`.
    Ahead = Query("ahead", flag());
    /// The currency whose sales to sum. The default is the shop's, or, if that has none in the period, the latest that has.
    SalesCurrency = Query("currency", string().pattern(Some("^[A-Za-z]{3}$")));
    /// What a column means: `title=Bezeichnung`, by position `title=2`, or `title=` for none. May be repeated.
    FileColumn = Query("column", ArrayBuilder::new().items(string()));
    /// The encoding of a file that is not Unicode, such as `windows-1252`.
    FileEncoding = Query("encoding", string());
    /// The decimal separator, if the file does not show it.
    FileDecimal = Query("decimal", one_of(&["point", "comma"]));
    /// The location that was counted. If the file has several, the others are left out.
    FileLocation = Query("location", string());
    /// Keeps the stock of each location of the file, or adds them up.
    FileLocations = Query("locations", one_of(&["all", "sum"]));
    /// The store's location that gets the stock, if the file has another name for it.
    FileInto = Query("into", named("LocationCode"));
    /// Whether the file's quantities include the units that are sold and not shipped.
    FileCount = Query("count", one_of(&["on-shelf", "without-committed"]));
    /// Returns the count sheet of this location instead.
    CountSheetOf = Query("location", named("LocationCode"));
    /// Reads headers in other languages even if the file can be imported without them.
    FileHeaders = Query("headers", one_of(&["translated"]));
    /// Rounds quantities such as 9.4 down.
    FileFractions = Query("fractions", one_of(&["down"]));
    /// Leaves out the rows that have errors.
    FileBadRows = Query("bad_rows", one_of(&["skip"]));
    /// Writes `price` in place of `cost` if the shop has a currency: 12.50, or 12,50 with semicolons between the cells.
    ExportPrices = Query("prices", one_of(&["point", "comma"]));
    /// The sheet of a workbook.
    FileSheet = Query("sheet", string());
    /// What to do with rows whose item exists. The default is `refuse`, and `update` for a file without titles.
    ExistingItems = Query("existing", one_of(&["refuse", "keep", "update"]));
    /// What to do with the stock of existing items. The default is `keep`, and `set` for a file without titles. With `add`,
    /// the file is a delivery: its units are added, and nothing else changes.
    ExistingStock = Query("stock", one_of(&["keep", "set", "add"]));
    /// With `stock=add`: the name of the delivery, such as the number of its note. A name adds each item once.
    FileDelivery = Query("delivery", string());
    /// With `stock=add`: whether the delivery has the units that were promised.
    FileArrived = Query("arrived", one_of(&["yes", "no"]));
    /// Rounds prices that have more decimals than the currency.
    FileRoundPrices = Query("round_prices", one_of(&["nearest"]));
    /// Imports rows whose status is neither a yes nor a no as not on sale.
    FileUnknownStatus = Query("unknown_status", one_of(&["hide"]));
    /// Takes the amount alone from prices such as `20.00 plus VAT`.
    FilePriceWords = Query("price_words", one_of(&["ignore"]));
    /// Takes the number alone from quantities such as `> 10`.
    FileStockWords = Query("stock_words", one_of(&["ignore"]));
    /// Imports a row whose price or stock is no number without that value.
    FileBadValues = Query("bad_values", one_of(&["clear"]));
    /// Reads cells beyond the end of the header as columns without headings.
    FileExtraCells = Query("extra_cells", one_of(&["columns"]));
    /// Takes rows that repeat a title or a SKU, or have no SKU, as items of their own.
    FileSeparateRows = Query("separate_rows", one_of(&["yes"]));
    /// What a price of 0 means. The default is `free`, with a warning.
    FileZeroPrice = Query("zero_price", one_of(&["free", "missing"]));
    /// What a new item gets whose cell for the stock is empty. The default is `untracked`, with a warning.
    FileBlankStock = Query("blank_stock", one_of(&["zero", "untracked"]));
    /// What to do with items that have changed since the export. The default is `overwrite`, with a warning.
    FileChangedItems = Query("changed_items", one_of(&["keep", "overwrite"]));
    /// Says that a person can answer, so that doubts become `questions` instead of `warnings`.
    FileAsk = Query("ask", flag());
    /// `spreadsheets` protects text that one would take for a formula, a number or a date.
    ExportFor = Query("for", one_of(&["programs", "spreadsheets"]));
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

fn number_or_sku() -> OneOfBuilder {
    OneOfBuilder::new().item(named("ItemNumber")).item(string().pattern(Some("^sku:.+$")))
}

fn number_or_cursor() -> OneOfBuilder {
    OneOfBuilder::new()
        .item(integer(0).maximum(Some(MAX_NUMBER)))
        .item(string().pattern(Some(r"^-?(title|cost|quantity)\.")))
}

fn flag() -> ObjectBuilder {
    ObjectBuilder::new().schema_type(Type::Boolean)
}
