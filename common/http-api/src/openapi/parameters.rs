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
    items::{MAX_LOOKUPS, MAX_PAGE, MAX_PRODUCTS, MAX_SKUS},
    json::schema::{integer, one_of, string},
    page::MAX_REPORT_PAGE,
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
    /// The item's number, or `sku:` followed by its SKU, percent-encoded.
    ItemNumber = Path("n", number_or_sku(), 1);
    /// The subscription's id.
    WebhookId = Path("id", named("Key"), "0198c5e0-0000-7000-8000-000000000003");
    /// The error code, which is the last part of an error's `type`.
    ProblemCode = Path("code", string(), "out-of-stock");
    /// The order's id, or the `Idempotency-Key` that it was placed with, percent-encoded.
    OrderId = Path("id", named("Key"), "0198c5e0-0000-7000-8000-000000000001");
    /// The hold's id, or the `Idempotency-Key` that it was made with, percent-encoded.
    HoldId = Path("id", named("Key"), "0198c5e0-0000-7000-8000-000000000002");
    /// The shipment's number in its order.
    ShipmentId = Path("shipment", integer(1), 1);
    /// The value of `erase_after_days` to preview.
    RetentionDays = Path("days", integer(1).maximum(Some(MAX_ERASE_AFTER_DAYS)), 730);
    /// The location's code.
    LocationCode = Path("code", named("LocationCode"), "berlin");
    /// The channel's code.
    ChannelCode = Path("channel", named("Channel"), "etsy");
    /// The order's number in the sales channel, percent-encoded.
    OrderNumber = Path("number", named("Reference"), "1042");

    /// Reports `quantity`, and with `stock=true` the other stock figures, for this location only. The filters
    /// `max_quantity` and `in_stock` then also apply to this location. Pages with this parameter are not cached.
    StockAt = Query("location", named("LocationCode"));
    /// Only results that involve this location. With `fulfilment=unshipped`: only orders with units left to ship from
    /// it.
    AtLocation = Query("location", named("LocationCode"));
    /// Only orders with this shipping status. `unshipped` also includes orders that are partly shipped.
    InFulfilment = Query("fulfilment", named("Fulfilment"));
    /// Only results for the orders of this sales channel.
    OfChannel = Query("channel", named("Channel"));
    /// Only orders reported by a sales channel that have an unmatched line: a line that would change the stock, but
    /// names an unknown item.
    Unmatched = Query("unmatched", flag());
    /// Only orders with units left to ship. `true` selects orders whose units are all on the shelf, and `false` selects
    /// orders that have `waiting_for`. With `location`, only the units at that location are considered.
    ReadyToShip = Query("ready", flag());
    /// Only items with `owed` units (sold or held, but missing). Pages with this filter are not cached.
    Owing = Query("owed", flag());
    /// Only items with `promised` units (on sale before they arrive). Pages with this filter are not cached.
    Promising = Query("promised", flag());
    /// Only items of this topic. At most 256 bytes.
    Topic = Query("topic", string().max_length(Some(MAX_TOPIC)));
    /// Searches titles: each word of the query must be the start of a word in the title. Case and accents are ignored.
    /// At most 256 bytes and 32 words.
    Search = Query("q", string().max_length(Some(256)));
    /// How `q` is matched. The default is `prefix`. `fuzzy` also finds plurals, joined or split words, and words inside
    /// text without spaces, and searches barcodes, parts of SKUs, topics, options and short attributes. `fuzzy` ignores
    /// filler words, and corrects one typo in an unknown word.
    Matching = Query("match", one_of(&["prefix", "fuzzy"]));
    /// The field to sort by. A leading `-` sorts in descending order. `relevance` puts the best match first, and needs
    /// `q` and `match=fuzzy`.
    SortItems = Query("sort", one_of(&["title", "-title", "cost", "-cost", "quantity", "-quantity", "relevance"]));
    /// Only items that are untracked, or have available units. Units that must cover a shortage at another location do
    /// not count.
    InStock = Query("in_stock", flag());
    /// Only orders whose id ends in these eight hexadecimal digits. This filter has no index, so pages may be empty.
    IdSuffix = Query("id_suffix", string().pattern(Some("^[0-9a-fA-F]{8}$")));
    /// Only the items with these SKUs. Repeat the parameter for up to 200 SKUs. Without `limit`, all matches are
    /// returned in one page, read at one revision.
    Sku = Query("sku", ArrayBuilder::new().items(named("Identifier")).max_items(Some(MAX_SKUS)));
    /// `false` omits the items' `attributes`, which can make up most of the response.
    WithAttributes = Query("attributes", flag());
    /// Only orders or holds with exactly this `reference`.
    WithReference = Query("reference", named("Reference"));
    /// Only orders that have a shipment with exactly this reference. Cancelled shipments do not count.
    ShipmentReference = Query("shipment_reference", named("Reference"));
    /// The `next` of the previous page. Omit this parameter to start with all items.
    AfterChange = Query("after", string());
    /// Only items with this barcode. If there are none and it is a product number (GTIN) with a right check digit: the
    /// items whose barcode or SKU is that number in any spelling.
    Barcode = Query("barcode", named("Identifier"));
    /// Only the variants of these products. Repeat the parameter for up to 200 products. Pages for several products are
    /// not cached.
    Product = Query("product", ArrayBuilder::new().items(named("Identifier")).max_items(Some(MAX_PRODUCTS)));
    /// Only the items that any of these keys may mean: an item number, `source_id:` and an id, `sku:` and a SKU in any
    /// case, or `barcode:` and a code in any spelling. Repeat the parameter for up to 500 keys. Such pages are not
    /// cached.
    Lookup = Query("lookup", ArrayBuilder::new().items(string()).max_items(Some(MAX_LOOKUPS)));
    /// `true` makes `lookup` also find the kits that contain one of its items, and the parts of its kits.
    WithKits = Query("with_kits", flag());
    /// Only the items with these numbers: up to 1,000, separated by commas. Without `limit`, all matches are returned
    /// in one page, read at one revision.
    Numbers = Query("numbers", string().pattern(Some("^[1-9][0-9]*(,[1-9][0-9]*)*$")));
    /// `true` lists the items that are on sale, `false` the items that are not, and `any` all items. `false` and `any`
    /// need the right `read`.
    OnSale = Query("on_sale", one_of(&["true", "false", "any"]).default(Some("true".into())));
    /// Only tracked items with at most this many available units. Pages with this filter are not cached.
    MaxQuantity = Query("max_quantity", named("Number"));
    /// Only the orders of this customer, compared exactly.
    OrderCustomer = Query("customer", named("BuyerText"));
    /// Only orders or journal entries that have a line for this item. Their other lines are returned too.
    WithItem = Query("item", named("ItemNumber"));
    /// Only orders in this state.
    InState = Query("state", named("OrderState"));
    /// Only journal entries of these kinds, separated by commas, such as `return,cancel`.
    EntryKinds = Query("kind", string());
    /// The start of the period, inclusive: a date such as `2026-12-01`, or an RFC 3339 time.
    FromTime = Query("from", string());
    /// The end of the period: a date (inclusive, to the end of that day), or an RFC 3339 time (exclusive).
    ToTime = Query("to", string());
    /// The IANA name of the time zone in which days begin, such as `Europe/Berlin`.
    Zone = Query("zone", string().default(Some("UTC".into())));
    /// A calendar period, in place of `from` and `to`: a year (`2026`), a quarter (`2026-Q4`), a month (`2026-12`) or a
    /// day (`2026-12-31`).
    CalendarPeriod = Query("period", string());
    /// The day at whose end the stock is reported, such as `2026-12-31`. The default is today, which gives the stock so
    /// far.
    StockDay = Query("day", string());
    /// The `next` of the previous page.
    AfterShelves = Query("after", string());
    /// Whether the report has one row per day, per month or per item. `limit` and `offset` need `by=item`.
    GroupBy = Query("by", one_of(&["day", "item", "month"]).default(Some("day".into())));
    /// How sales of kits are counted: under their `parts` (the default), or under the `whole` kits.
    KitsAs = Query("kits", one_of(&["parts", "whole"]));
    /// How many of the best-selling items to skip.
    Offset = Query("offset", integer(0).maximum(Some(u32::MAX)));
    /// Continues after this position: the `next` of the previous page, or the `cursor` of a journal entry.
    AfterCursor = Query("after", named("Cursor"));
    /// The size of the page; 100 if it is left out.
    // Generated clients would always send a `default`, also where no limit applies.
    Limit = Query("limit", integer(1).format(Some(SchemaFormat::KnownFormat(KnownFormat::Int32))).maximum(Some(MAX_PAGE)));
    /// The most rows that the page may have; 100 if it is left out. Long pages are much faster, but may end early.
    ReportLimit = Query("limit", integer(1).format(Some(SchemaFormat::KnownFormat(KnownFormat::Int32))).maximum(Some(MAX_REPORT_PAGE)));
    /// The `next` of the previous page. Without `sort`, this is an item number, and only higher numbers are listed.
    AfterItem = Query("after", number_or_cursor());
    /// The `next` of the previous page. Use the same `order` as for that page.
    AfterOrder = Query("after", string().pattern(Some(r"^[0-9]+\.[0-9]+$")));
    /// The `next` of the previous page. Only holds with a higher id are listed.
    AfterHold = Query("after", string().format(Some(SchemaFormat::Custom("uuid".to_owned()))));
    /// Only the holds of this customer, compared exactly.
    HoldCustomer = Query("customer", named("BuyerText"));
    /// Only holds that contain this item.
    HoldItem = Query("item", named("ItemNumber"));
    /// Only holds that were made with the token of this name, even if the token has since been removed.
    HeldBy = Query("by", named("Identifier"));
    /// The `next` of the previous response, to continue the count.
    AfterPreview = Query("after", string());
    /// `held` lists active holds, `waiting` lists waiting-list entries, and `any` also lists ended holds and entries
    /// that the store still keeps.
    HoldStates = Query("state", one_of(&["held", "waiting", "any"]).default(Some("held".into())));
    /// Starts the stream after this revision, which is the last revision that the client has seen.
    AfterRevision = Query("after", named("Revision"));
    /// Whether the oldest or the newest results come first.
    SortOrder = Query("order", one_of(&["oldest", "newest"]).default(Some("oldest".into())));
    /// Adds `held`, `on_hand`, `sellable` and the other stock figures to each item.
    WithStock = Query("stock", flag());
    /// Bypasses the waiting list: takes free units even if other customers are waiting, the item is paused, or its sale
    /// has not opened. Needs the rights `buy` and `edit`.
    Ahead = Query("ahead", flag());
    /// Marks the request as one that a restore has lost, so that a closed store takes it. An open store ignores the
    /// mark, and a retry may differ in it.
    Lost = Query("lost", flag());
    /// The currency whose sales are summed. The default is the shop's currency or, if the period has no sales in it,
    /// the most recent currency that has sales.
    SalesCurrency = Query("currency", string().pattern(Some("^[A-Za-z]{3}$")));
    /// Maps a field to a column of the file: by heading (`title=Bezeichnung`), by position (`title=2`), or to no column
    /// (`title=`). `none=COLUMN` keeps a column from getting a meaning by its heading or values. May be repeated.
    FileColumn = Query("column", ArrayBuilder::new().items(string()));
    /// The encoding of a file that is not Unicode, such as `windows-1252`.
    FileEncoding = Query("encoding", string());
    /// The decimal separator, if the file does not show it.
    FileDecimal = Query("decimal", one_of(&["point", "comma"]));
    /// The location that was counted. If the file has several locations, the other locations are ignored.
    FileLocation = Query("location", string());
    /// For a file with several locations: `all` keeps the stock of each location separate, and `sum` adds the stock up.
    FileLocations = Query("locations", one_of(&["all", "sum"]));
    /// The store's location that receives the stock, if the file uses a different name for that location.
    FileInto = Query("into", named("LocationCode"));
    /// Whether the file's quantities include the units that are sold and not shipped.
    FileCount = Query("count", one_of(&["on-shelf", "without-committed"]));
    /// Returns a count sheet (a form for stocktaking) for this location, instead of the item export.
    CountSheetOf = Query("location", named("LocationCode"));
    /// Recognises column headings in other languages, even if the file can be imported without those columns.
    FileHeaders = Query("headers", one_of(&["translated"]));
    /// Rounds quantities such as 9.4 down.
    FileFractions = Query("fractions", one_of(&["down"]));
    /// Leaves out the rows that have errors.
    FileBadRows = Query("bad_rows", one_of(&["skip"]));
    /// Writes a decimal `price` column instead of `cost`, if the shop has a currency. `point` gives 12.50, and `comma`
    /// gives 12,50 with semicolons between the cells.
    ExportPrices = Query("prices", one_of(&["point", "comma"]));
    /// The sheet to read, if the file is a workbook.
    FileSheet = Query("sheet", string());
    /// Reads all visible sheets that have a similar header, instead of one `sheet`.
    FileSheets = Query("sheets", one_of(&["all"]));
    /// The line number of the header, or `none` if the first row is an item.
    FileHeaderRow = Query("header_row", string());
    /// The rows that are headings and not items: line numbers (`2,5-6`), lines of a further sheet (`Mugs!4`), `groups`
    /// for all rows that have just one text, or `none`. May be repeated.
    FileHeadingRows = Query("heading_rows", ArrayBuilder::new().items(string()));
    /// Leaves out each row that repeats an earlier row exactly.
    FileIdenticalRows = Query("identical_rows", one_of(&["once"]));
    /// What the file is for. `keep` adds only its new products, `prices` changes only the prices of existing items, and
    /// `update` does both and changes all other columns too. Without this or `stock`, a file that matches an existing
    /// item raises a question.
    ExistingItems = Query("existing", one_of(&["refuse", "keep", "prices", "update"]));
    /// What the file's quantities do to the stock of existing items, which stays by default. `set` takes them as a
    /// count. `add` takes them as a delivery, and changes nothing else. `add-again` does so although a recent delivery
    /// had mostly the same rows.
    ExistingStock = Query("stock", one_of(&["keep", "set", "add", "add-again"]));
    /// Lets a count end the newest holds for which too few units remain.
    FileEndHolds = Query("end_holds", flag());
    /// Lets a count record the sold or held units that are missing as owed.
    FileAcceptShortage = Query("accept_shortage", flag());
    /// With `stock=add`: a name for the delivery, such as the number of its delivery note. Each item is added only once
    /// per name, so importing the delivery again does not add its units twice.
    FileDelivery = Query("delivery", string());
    /// With `stock=add`: whether the delivered units are the units that were promised earlier, and are already on sale.
    FileArrived = Query("arrived", one_of(&["yes", "no"]));
    /// Rounds prices that have more decimals than the currency.
    FileRoundPrices = Query("round_prices", one_of(&["nearest"]));
    /// If a row's status is not recognised as yes or no, imports the item as not on sale.
    FileUnknownStatus = Query("unknown_status", one_of(&["hide"]));
    /// Ignores extra words in prices, such as in `20.00 plus VAT`.
    FilePriceWords = Query("price_words", one_of(&["ignore"]));
    /// Ignores extra words and signs in quantities, such as in `> 10`.
    FileStockWords = Query("stock_words", one_of(&["ignore"]));
    /// `clear` imports a row without a price or stock that is not a number. `shorten` cuts titles to their first line.
    /// `highest` gives an item the highest of its prices at several locations.
    FileBadValues = Query("bad_values", ArrayBuilder::new().items(one_of(&["clear", "shorten", "highest"])));
    /// Reads cells beyond the end of the header as columns without headings.
    FileExtraCells = Query("extra_cells", one_of(&["columns"]));
    /// Imports rows as separate items even if they repeat a title or a SKU, or have no SKU.
    FileSeparateRows = Query("separate_rows", one_of(&["yes"]));
    /// What a price of 0 means. By default such an item is not on sale, except in the store's own format.
    FileZeroPrice = Query("zero_price", one_of(&["free", "missing"]));
    /// How to import a new item for which the file has no quantity. The default is `zero`, with a warning.
    FileBlankStock = Query("blank_stock", one_of(&["zero", "untracked"]));
    /// What to do with items that have changed since the export, or share only their id with their row.
    FileChangedItems = Query("changed_items", one_of(&["keep", "overwrite"]));
    /// Has no effect: ambiguities are always returned as `questions`.
    FileAsk = Query("ask", flag());
    /// Who reads the file. By default, text that a spreadsheet would run as a formula is escaped. `spreadsheets` also
    /// escapes codes that look like numbers or dates. `programs` returns the raw file.
    ExportFor = Query("for", one_of(&["programs", "spreadsheets"]));
    /// Also ends the holds that contain the item.
    EndHolds = Query("end_holds", flag());
    /// With `linearizable`, the read includes every write that was acknowledged anywhere before the read began.
    /// Otherwise the read includes everything that this front end has acknowledged or returned, and other writes appear
    /// within a second by default.
    Consistency = Query("read", one_of(&["linearizable"]));

    /// Reads a state that is at least as new as this revision, such as the `X-Revision` of an earlier response from any
    /// front end. Returns 503 if the revision is not reached before the deadline.
    MinRevision = Header("X-Min-Revision", named("Revision"));
    /// Returns 412 unless the item has one of these entity tags. `*` requires only that the item exists.
    IfMatch = Header("If-Match", named("EntityTags"));
    /// Returns 412 if the item has one of these entity tags. With `*`, returns 412 if the item exists.
    IfNoneMatch = Header("If-None-Match", named("EntityTags"));
    /// The entity tags that the client has cached. Returns 304 if one of them is still current.
    CachedTags = Header("If-None-Match", string());
    /// Requests with the same key take effect only once. All clients share one namespace of keys. The keys of placed
    /// orders are kept for ever, and those of other writes for at least 24 hours; a later retry may take effect again.
    /// If the header is absent, the server generates a UUID and returns it.
    IdempotencyKey = Header("Idempotency-Key", named("Key"));
    /// The `id` of the last event that the client has seen.
    LastEventId = Header("Last-Event-ID", named("Revision"));
    /// For an event stream: the `id` of the last event that the client has seen. Overrides `after`.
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
