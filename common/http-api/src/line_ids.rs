//! Validates the ids of order lines, both in purchases and in orders that sales channels report.

use std::sync::Arc;

use catalog_model::v2::MAX_LINE_ID;

pub(crate) fn parse(id: &str) -> Result<Arc<str>, String> {
    if (1..=MAX_LINE_ID).contains(&id.len()) {
        return Ok(id.into());
    }
    Err(format!("the id of a line must be 1 to {MAX_LINE_ID} bytes long"))
}

/// Rejects two lines with the same id. `lines` must be in request order, because a line's default id is its position.
pub(crate) fn check_unique<T>(lines: &[T], id_of: impl Fn(&T) -> Option<&str>) -> Result<(), String> {
    for (at, line) in lines.iter().enumerate() {
        let Some(id) = id_of(line) else { continue };
        if lines[..at].iter().any(|earlier| id_of(earlier) == Some(id)) {
            return Err(format!("two lines have the id \"{id:.60}\": give each its own"));
        }
        let position = id.parse::<usize>().ok().filter(|position| position.to_string() == id);
        let line_there = position.and_then(|position| lines.get(position.checked_sub(1)?));
        if line_there.is_some_and(|other| id_of(other).is_none()) {
            return Err(format!(
                "the id {id:?} is also the default id of line {id}, which has none: give every line an id"
            ));
        }
    }
    Ok(())
}
