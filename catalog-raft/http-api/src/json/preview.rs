//! Documents of `/v1/items:preview`.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use utoipa::ToSchema;

/// CSV, .xlsx, .xls, .ods or an XML product feed, of at most 32 MiB.
#[derive(Debug, ToSchema)]
#[schema(value_type = String, format = Binary)]
pub struct ItemFile(pub Vec<u8>);

/// How a file was read, and what importing it would do.
#[derive(Debug, Clone, Default, Serialize, Deserialize, ToSchema)]
pub struct ImportPreview {
    /// What kind of file it is, such as `a Shopify export`. Absent if its columns were not understood.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub format: Option<String>,
    /// Its columns.
    pub columns: Vec<PreviewColumn>,
    /// The position of the column, from 1, for each field or `attribute:NAME` that has one.
    pub meanings: BTreeMap<String, u64>,
    /// The first 20 errors. With any, nothing can be imported.
    pub errors: Vec<PreviewError>,
    /// How many errors there are.
    pub error_count: u64,
    /// If the file can be read in several ways: these. Beside `requests`, they ask what a count includes.
    pub choices: Vec<PreviewChoice>,
    /// What is open, in order. An answer may raise further questions.
    #[serde(default)]
    pub questions: Vec<PreviewQuestion>,
    /// Whether its headers were translated. If so, send `headers=translated` with any choice.
    #[serde(default)]
    pub translated: bool,
    /// The sheets of a workbook.
    #[serde(default)]
    pub sheets: Vec<String>,
    /// The locations that it names.
    #[serde(default)]
    pub locations: Vec<String>,
    /// A CSV file that lists the rows which `bad_rows=skip` leaves out.
    #[serde(skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub skipped_rows: Option<String>,
    /// The columns of the price, the stock and the barcode with their sums, and the skipped ones that could be one of them.
    #[serde(default)]
    pub summary: Vec<String>,
    /// What was decided about prices, stock and what is on sale.
    pub warnings: Vec<String>,
    /// What else was decided or skipped.
    pub notes: Vec<String>,
    /// The origins of its pictures.
    pub image_origins: Vec<String>,
    /// Items that would be new.
    pub added: u64,
    /// Items that would change.
    pub updated: u64,
    /// Items that would stay as they are.
    pub kept: u64,
    /// The first 200 additions, the first 200 changes and the first 200 counts or receipts.
    pub rows: Vec<PreviewRow>,
    /// The HTTP requests that perform the import, in order.
    pub requests: Vec<PreviewRequest>,
}

/// A column of a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewColumn {
    /// Its heading.
    pub name: String,
    /// The start of its first value.
    pub example: String,
}

/// What is wrong in a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewError {
    /// The line.
    pub line: u64,
    /// The cause, and what to do.
    pub detail: String,
}

/// Something that keeps a file from being imported.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewQuestion {
    /// Its first 20 errors.
    pub errors: Vec<PreviewError>,
    /// How many there are.
    pub error_count: u64,
    /// The answers. Without any, the file or the shop must be corrected.
    pub choices: Vec<PreviewChoice>,
}

/// One way to read a file.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewChoice {
    /// When it is the right one.
    pub condition: String,
    /// The parameter to add to the query.
    pub parameter: String,
    /// Its value.
    pub value: String,
    /// Up to three values of the column that it names.
    #[serde(default)]
    pub examples: Vec<String>,
    /// Whether the file supports it. Any other choice must be made by a person.
    #[serde(default)]
    pub suggested: bool,
}

/// What a row of a file would do.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize, ToSchema)]
pub struct PreviewRow {
    /// Its line.
    pub line: u64,
    /// `add`, `update`, `count` or `receive`.
    pub action: String,
    /// The title of its item.
    pub title: String,
    /// The values, in words.
    pub detail: String,
}

/// A request to this API.
#[derive(Debug, Clone, Serialize, Deserialize, ToSchema)]
pub struct PreviewRequest {
    /// Its method.
    pub method: String,
    /// Its path.
    pub path: String,
    /// Its body.
    #[schema(value_type = Object)]
    pub body: Box<RawValue>,
    /// The line of each row in the body.
    pub lines: Vec<u64>,
    /// The `Idempotency-Key` to send, if it must be a certain one. It keeps a delivery from being added twice.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[schema(nullable = false)]
    pub key: Option<String>,
}
