//! Finds a list or map that is too long to deserialize. A row of three bytes, `{},`, becomes hundreds of bytes in
//! memory, so the limit on a body's bytes is not enough.
//!
//! The scan knows no schema, and so also bounds the fields that a later release adds. Validation still checks each
//! field's own limit, which may be lower.

use std::fmt;

use crate::{problem::Problem, refusals::INVALID_ORDER};

/// The most entries in a field of the body itself: the rows of a batch.
const MAX_OUTER: usize = 1_000;
/// The most entries of any list or map further inside: a change that sets 100 attributes, and removes 100 others.
const MAX_INNER: usize = 200;
/// The deepest nesting whose lists are counted one by one. No request is nested as deeply.
const MAX_DEPTH: usize = 16;

/// A list or map with too many entries.
#[derive(Debug, PartialEq, Eq)]
pub(crate) struct TooLong<'a> {
    /// The field of the body that is or contains the list.
    pub field: &'a str,
    /// The position of the entry of `field` that contains the list. `None` if `field` itself is too long.
    pub row: Option<usize>,
    /// The offset of the comma before the first entry past the limit.
    pub offset: usize,
}

/// The error for a list that is too long to deserialize, in a request about orders.
pub(crate) fn too_many_lines(list: TooLong<'_>) -> Problem {
    let problem = INVALID_ORDER.because(list.to_string());
    match list.row {
        Some(index) if list.field == "orders" => problem.of_order(index),
        _ => problem,
    }
}

impl fmt::Display for TooLong<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let field = self.field;
        match self.row {
            None => write!(f, "{field:.40} has too many entries, over {MAX_OUTER}: send fewer"),
            Some(row) => {
                write!(f, "a list in entry {row} of {field:.40} has too many entries, over {MAX_INNER}: send fewer")
            }
        }
    }
}

/// The first list or map in the JSON object `body` that has too many entries. Allocates nothing, and leaves malformed
/// JSON to deserialization.
pub(crate) fn first_too_long(body: &[u8]) -> Option<TooLong<'_>> {
    if body.len() < 2 * MAX_INNER || !body.trim_ascii_start().starts_with(b"{") {
        return None;
    }
    // The commas so far in each open list or map, by depth. The body itself has the depth 1.
    let mut commas = [0; MAX_DEPTH + 1];
    let mut depth = 0_usize;
    let mut field: &[u8] = &[];
    let mut offset = 0;
    while let Some(byte) = body.get(offset) {
        match byte {
            b'"' => {
                let start = offset + 1;
                offset = end_of_string(body, start)?;
                if depth == 1 {
                    field = &body[start..offset];
                }
            }
            b'[' | b'{' => {
                depth += 1;
                if let Some(count) = commas.get_mut(depth) {
                    *count = 0;
                }
            }
            b']' | b'}' => depth = depth.checked_sub(1)?,
            b',' if depth > 1 => {
                let depth = depth.min(MAX_DEPTH);
                commas[depth] += 1;
                let row = (depth > 2).then_some(commas[2]);
                if commas[depth] >= row.map_or(MAX_OUTER, |_| MAX_INNER) {
                    return Some(TooLong { field: str::from_utf8(field).ok()?, row, offset });
                }
            }
            _ => {}
        }
        offset += 1;
    }
    None
}

/// The offset of the quote that ends the string whose text begins at `offset`.
fn end_of_string(body: &[u8], mut offset: usize) -> Option<usize> {
    loop {
        match body.get(offset)? {
            b'"' => return Some(offset),
            b'\\' => offset += 2,
            _ => offset += 1,
        }
    }
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn found(body: &Value) -> Option<(String, Option<usize>)> {
        first_too_long(body.to_string().as_bytes()).map(|list| (list.field.to_owned(), list.row))
    }

    #[test]
    fn the_first_entry_past_a_limit_is_found() {
        let rows = |count: usize| json!({"a": "b", "rows": vec![json!({"x": 1, "y": [1, 2]}); count]});
        assert_eq!(found(&rows(MAX_OUTER)), None);
        assert_eq!(found(&rows(MAX_OUTER + 1)), Some(("rows".into(), None)));
        let map = |count: usize| Value::Object((0..count).map(|name| (name.to_string(), Value::Null)).collect());
        let nested = |count| json!({"rows": [map(MAX_INNER), {"deeper": {"map": map(count)}}]});
        assert_eq!(found(&nested(MAX_INNER)), None);
        assert_eq!(found(&nested(MAX_INNER + 1)), Some(("rows".into(), Some(1))));
    }

    #[test]
    fn deep_nesting_hides_no_list() {
        let nest = |inner| (0..2 * MAX_DEPTH).fold(inner, |inner, _| json!([inner]));
        assert_eq!(found(&json!({"a": nest(json!(0)), "b": vec![0; 1_001]})), Some(("b".into(), None)));
        assert_eq!(found(&json!({"a": nest(json!(vec![0; 1_001]))})), Some(("a".into(), Some(0))));
    }

    #[test]
    fn texts_neither_count_nor_hide_a_list() {
        for text in [",".repeat(2_000), "[\",".repeat(2_000), "]}\\".to_owned(), "[".repeat(99)] {
            assert_eq!(found(&json!({"a": [text]})), None);
            assert_eq!(found(&json!({"a": [text], "b": vec![0; 1_001]})), Some(("b".into(), None)));
        }
    }
}
