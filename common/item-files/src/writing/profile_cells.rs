//! Formats an item's profile (its identifiers, options, attributes and switches) as the cells of an export.

use std::sync::Arc;

use catalog_model::v2::{NamedTexts, Profile};
use jiff::Timestamp;

use crate::{For, columns::PROFILE_COLUMNS, writing::write::identifier};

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

fn object(texts: &NamedTexts) -> String {
    let json = |text: &str| serde_json::Value::from(text);
    let members: Vec<_> = texts.iter().map(|(name, value)| format!("{}:{}", json(name), json(value))).collect();
    if members.is_empty() { String::new() } else { format!("{{{}}}", members.join(",")) }
}
