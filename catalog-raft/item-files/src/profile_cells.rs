//! Formats an item's profile (its identifiers, options, attributes and switches) as the cells of an export.

use std::sync::Arc;

use catalog_model::v2::{NamedTexts, Profile};
use jiff::Timestamp;

use crate::{For, columns::PROFILE_COLUMNS, values};

pub(crate) fn cells(profile: &Profile, reader: For) -> [String; PROFILE_COLUMNS.len()] {
    let id = |text: &Option<Arc<str>>| text.as_deref().map(|text| identifier(text, reader)).unwrap_or_default();
    [
        id(&profile.sku),
        id(&profile.barcode),
        id(&profile.product),
        object(&profile.options),
        id(&profile.source_id),
        object(&profile.attributes),
        // A kit's `tracked` cell stays empty: the value is derived from its parts, and a change there must not look
        // like an edit of the kit.
        if profile.parts.is_empty() { (!profile.untracked).to_string() } else { String::new() },
        (!profile.off_sale).to_string(),
        profile.opens_at_ms.and_then(time).unwrap_or_default(),
    ]
}

fn time(time_ms: u64) -> Option<String> {
    Some(Timestamp::from_millisecond(time_ms.try_into().ok()?).ok()?.to_string())
}

/// Formats an identifier for an export. An apostrophe is prefixed if the import would otherwise alter the text, or if a
/// spreadsheet could take it for a formula, a number or a date.
pub(crate) fn identifier(text: &str, reader: For) -> String {
    let is_altered =
        text.starts_with('\'') || text.starts_with("=\"") || values::is_destroyed(text) || values::looks_damaged(text);
    let is_converted = !text.starts_with(char::is_alphabetic) || text.ends_with(|c: char| c.is_ascii_digit());
    if is_altered || reader == For::Spreadsheets && is_converted { format!("'{text}") } else { text.to_owned() }
}

fn object(texts: &NamedTexts) -> String {
    let json = |text: &str| serde_json::Value::from(text);
    let members: Vec<_> = texts.iter().map(|(name, value)| format!("{}:{}", json(name), json(value))).collect();
    if members.is_empty() { String::new() } else { format!("{{{}}}", members.join(",")) }
}
