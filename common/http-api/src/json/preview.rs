//! Documents of `/v1/items:preview`.

use std::collections::{BTreeMap, BTreeSet};

use catalog_model::v2::Cursor;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;

/// A file of at most 32 MiB: items as CSV, .xlsx, .xls, .ods or an XML product feed, or an undo file.
#[derive(Debug, ToSchema)]
#[schema(value_type = String, format = Binary)]
pub struct ItemFile(pub Vec<u8>);

/// How a file was read, and what importing it would do.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
pub struct ImportPreview {
    /// The detected kind of file, such as `a Shopify export`. Absent if the file's columns were not recognised.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub format: Option<String>,
    /// The columns of the file.
    pub columns: Vec<PreviewColumn>,
    /// Maps each field or `attribute:NAME` that the file provides to the position of its column, starting at 1.
    pub meanings: BTreeMap<String, u64>,
    /// The sheets, header and headings of the file. Absent if the file cannot be opened as a table.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub reading: Option<PreviewReading>,
    /// The first 20 errors in the file. If there is any error, nothing can be imported.
    pub errors: Vec<PreviewError>,
    /// The total number of errors in the file.
    pub error_count: u64,
    /// The possible ways to read the file, if it is ambiguous.
    pub choices: Vec<PreviewChoice>,
    /// The questions to answer before the file can be imported, in order. An answer may lead to further questions.
    #[serde(default)]
    pub questions: Vec<PreviewQuestion>,
    /// Whether the file's column headings were translated. If true, send `headers=translated` together with any choice.
    #[serde(default)]
    pub translated: bool,
    /// The names of the sheets, if the file is a workbook.
    #[serde(default)]
    pub sheets: Vec<String>,
    /// The locations that the file names.
    #[serde(default)]
    pub locations: Vec<String>,
    /// The text of a CSV file that lists the rows that `bad_rows=skip` leaves out.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub skipped_rows: Option<String>,
    /// Lines of text that name the columns used for price, stock and barcode, with their sums, and any skipped columns
    /// that might contain these values.
    #[serde(default)]
    pub summary: Vec<String>,
    /// Assumptions that the import makes about prices, stock, and which items are on sale.
    pub warnings: Vec<String>,
    /// Less important assumptions of the import, and the parts of the file that it skips.
    pub notes: Vec<String>,
    /// The ways to decide otherwise than the `warnings` and `notes` say. None of them is needed.
    #[serde(default)]
    pub alternatives: Vec<PreviewChoice>,
    /// Lines of text with the figures by which a person judges the import: the items that are added, the prices that
    /// rise and fall, the units before and after, and what is renamed, put on sale or taken off sale.
    #[serde(default)]
    pub plan: Vec<String>,
    /// Where the store stood before the import. An undo file begins with this.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub position: Option<StorePosition>,
    /// If the file is an undo file: the id of the import that it takes back.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub undoes: Option<String>,
    /// The origins (scheme and host) of the image URLs in the file.
    pub image_origins: Vec<String>,
    /// The number of items that the import would add.
    pub added: u64,
    /// The number of items that the import would change.
    pub updated: u64,
    /// The number of items that the import would leave unchanged.
    pub kept: u64,
    /// Examples of what the import would do: the first 200 additions, the first 200 changes, and the first 200 stock
    /// counts or receipts.
    pub rows: Vec<PreviewRow>,
    /// The HTTP requests that perform the import, in order.
    pub requests: Vec<PreviewRequest>,
    /// The revisions of a count sheet, if the journal must be read from them on before the preview is made again.
    #[serde(skip)]
    pub unread_revisions: BTreeSet<Cursor>,
}

/// A moment in the history of a store.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct StorePosition {
    /// A cursor of `/v1/items:changes`, which no other store accepts, and this one only until it is restored.
    pub changes: String,
    /// The cursor of the journal's newest entry.
    pub journal: String,
}

/// A column of an item file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewColumn {
    /// The column's heading.
    pub name: String,
    /// The start of the column's first value.
    pub example: String,
    /// How the parameter `column` refers to this column: its heading, or else its position.
    #[serde(default)]
    pub key: String,
    /// The starts of up to three distinct values.
    #[serde(default)]
    pub examples: Vec<String>,
    /// What the column is read as: fields, `option:NAME`, `attribute:NAME`, `quantity:LOCATION`, or `other` for a rule
    /// of the file's format.
    /// Empty if the column is skipped.
    #[serde(default)]
    pub meanings: Vec<String>,
    /// With `sheets=all`: the sheets in which the column has values. Columns that share none can have one meaning.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sheets: Vec<String>,
}

/// Which sheets and rows of a file are read as items.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewReading {
    /// Whether a person should check the reading: the file has no known format, and not every column and sheet is used
    /// under its usual name.
    pub needs_review: bool,
    /// The line of the header. Absent if the file has no header. Send it as `header_row` with a `column` that gives a
    /// position.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub header_row: Option<u64>,
    /// The fields that the parameter `column` can name, besides `option:NAME`, `attribute:NAME`, `quantity:LOCATION`
    /// and `none`.
    pub fields: Vec<String>,
    /// The visible sheets, if the file is a workbook.
    pub sheets: Vec<PreviewSheet>,
    /// The rows up to the first items, and up to 30 further rows that are or may be headings.
    pub rows: Vec<PreviewLine>,
}

/// A sheet of a workbook.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewSheet {
    /// The sheet's name.
    pub name: String,
    /// The number of rows that are not empty.
    pub rows: u64,
    /// Whether the sheet is read.
    pub read: bool,
    /// Whether the sheet's header is similar enough for `sheets=all` to read the sheet.
    pub alike: bool,
}

/// A row as the file has it.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewLine {
    /// The row's line number in the file.
    pub line: u64,
    /// With `sheets=all`: the sheet that `line` is in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sheet: Option<String>,
    /// What the row is taken for: `above` (the header), `header`, `heading` or `item`.
    pub role: String,
    /// The starts of the first 12 cells.
    pub cells: Vec<String>,
    /// Whether the row has just one cell, or comes before the first row with a number.
    pub may_be_heading: bool,
}

/// An error in an item file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewError {
    /// The line of the file that has the error.
    pub line: u64,
    /// With `sheets=all`: the sheet that `line` is in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sheet: Option<String>,
    /// The cause of the error, and how to fix it.
    pub detail: String,
}

/// A problem that must be resolved before a file can be imported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewQuestion {
    /// The kind of problem, such as `purpose`, `column`, `encoding` or `bad-row`. Later versions may add kinds.
    #[serde(default)]
    pub code: String,
    /// The first 20 errors that this problem causes.
    pub errors: Vec<PreviewError>,
    /// The total number of errors that this problem causes.
    pub error_count: u64,
    /// The possible answers. If there are none, you must correct the file, its reading or the shop's settings.
    pub choices: Vec<PreviewChoice>,
    /// Present if setting the shop's currency resolves the problem: the code of the file's currency, or an empty string
    /// if the file does not name one.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub needed_currency: Option<String>,
    /// Whether too few columns have a meaning to identify or change any item. Such a question has no `choices`: answer
    /// it with the parameter `column`.
    #[serde(default)]
    pub lacks_meanings: bool,
}

/// One way to read a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewChoice {
    /// Describes when this choice is the right one.
    pub condition: String,
    /// The name of the query parameter that selects this choice.
    pub parameter: String,
    /// The value to send for `parameter`.
    pub value: String,
    /// Further parameters that belong to this choice.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub also: Vec<PreviewParameter>,
    /// Up to three values from the column that this choice refers to.
    #[serde(default)]
    pub examples: Vec<String>,
    /// Whether the file's contents suggest this choice. A choice that is not suggested must be made by a person.
    #[serde(default)]
    pub suggested: bool,
}

/// A query parameter of `/v1/items:preview`.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewParameter {
    /// The parameter's name.
    pub parameter: String,
    /// The value to send.
    pub value: String,
}

/// A value of an existing item that an import would change.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewChange {
    /// What changes, in words, such as `price` or `stock at north`.
    pub field: String,
    /// The present value, as text.
    pub from: String,
    /// The new value, as text.
    pub to: String,
}

/// What importing one row of a file would do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewRow {
    /// The row's line number in the file.
    pub line: u64,
    /// With `sheets=all`: the sheet that `line` is in.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub sheet: Option<String>,
    /// What the row would do: `add`, `update`, `count` or `receive`; in an undo also `adjust` or `withdraw`.
    pub action: String,
    /// The title of the row's item.
    pub title: String,
    /// A readable description of the values that the row would set.
    pub detail: String,
    /// For an existing item: the same, value by value.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub changes: Vec<PreviewChange>,
}

/// An HTTP request to this API that performs part of an import.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct PreviewRequest {
    /// The request's HTTP method.
    pub method: String,
    /// The request's path.
    pub path: String,
    /// The request's JSON body.
    #[schema(value_type = Object)]
    pub body: Box<RawValue>,
    /// For each row in `body`, the row's line number in the file.
    pub lines: Vec<u64>,
    /// With `sheets=all`: the sheet of each of `lines`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub sheets: Vec<String>,
    /// The `Idempotency-Key` to send, if the request needs a specific key. The key prevents a delivery from being added
    /// twice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub key: Option<String>,
    /// In an undo: the `If-Match` header of a `DELETE`, which is sent without a body.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub if_match: Option<String>,
}
