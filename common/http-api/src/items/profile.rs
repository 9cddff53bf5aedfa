//! Validates the identifiers, options, attributes and parts in a request.

use catalog_model::{
    MAX_NUMBER,
    v2::{
        MAX_ATTRIBUTE_BYTES, MAX_NAMED_TEXTS, MAX_OPTION_BYTES, MAX_PARTS, NamedTexts, NewPart, Profile, ProfilePatch,
    },
};

use super::invalid;
use crate::{
    body::check_identifier,
    problem::{Problem, bad_request},
};

/// Validates a patch of an item's profile (SKU, options, attributes and so on). Returns `None` for an empty patch, so
/// that a request without profile fields also works while an upgrade is unfinished.
pub(super) fn check_profile(patch: ProfilePatch) -> Result<Option<Box<ProfilePatch>>, Problem> {
    if patch == ProfilePatch::default() {
        return Ok(None);
    }
    check_parts(patch.parts.as_deref().unwrap_or_default())?;
    let profile = Profile::default().patched(&patch);
    let Profile { sku, barcode, product, source_id, .. } = &profile;
    for (name, text) in [("sku", sku), ("barcode", barcode), ("product", product), ("source_id", source_id)] {
        text.as_ref().map_or(Ok(()), |text| check_identifier(name, text)).map_err(invalid)?;
    }
    if !profile.is_well_formed() {
        return Err(beyond_limits("options", MAX_OPTION_BYTES, &profile.options));
    }
    // Removals of attributes are written to the Raft log too, so the limits for an item's attributes also apply to
    // them.
    let removed = patch.attributes.iter().filter(|(_, value)| value.is_none()).map(|(name, _)| name.len());
    if !profile.attributes_fit()
        || removed.clone().count() > MAX_NAMED_TEXTS
        || removed.sum::<usize>() > MAX_ATTRIBUTE_BYTES
    {
        return Err(beyond_limits("attributes", MAX_ATTRIBUTE_BYTES, &profile.attributes));
    }
    Ok(Some(Box::new(patch)))
}

fn check_parts(parts: &[NewPart]) -> Result<(), Problem> {
    if parts.len() > MAX_PARTS {
        return Err(invalid(format!("a kit has at most {MAX_PARTS} parts, not {}: remove some", parts.len())));
    }
    for part in parts {
        if (part.item_number != 0) == part.sku.is_some() {
            return Err(bad_request("each part needs either item_number or sku"));
        }
        if part.item_number > MAX_NUMBER || part.quantity > MAX_NUMBER {
            return Err(invalid(format!("item_number and quantity of a part must be integers from 1 to {MAX_NUMBER}")));
        }
        if let Some(sku) = &part.sku {
            check_identifier("the sku of a part", sku).map_err(invalid)?;
        }
    }
    Ok(())
}

fn beyond_limits(name: &str, max_bytes: usize, texts: &NamedTexts) -> Problem {
    let sizes = texts.iter().map(|(name, value)| (name.len() + value.len(), name));
    let total: usize = sizes.clone().map(|(bytes, _)| bytes).sum();
    let advice = match sizes.max() {
        Some((bytes, name)) if total > max_bytes => format!(": shorten \"{name:.40}\", which has {bytes}"),
        _ => String::new(),
    };
    invalid(format!(
        "{name} must have at most {MAX_NAMED_TEXTS} distinct, non-empty names, and {max_bytes} bytes in all{advice}"
    ))
}
