//! Reads an RSS or Atom product feed into a table: a row for each item, a column for each of its child elements.

use std::collections::HashMap;

use quick_xml::{Reader, escape::unescape, events::Event};

use super::{Cell, Kind, Line, Table};
use crate::{Unreadable, messages::escaping::escaped};

/// The most different elements that a feed's items may have. Each is a column, and the work grows with columns times
/// rows.
const MAX_ELEMENTS: usize = 500;

pub fn is_feed(text: &str) -> bool {
    let start = text.trim_ascii_start();
    ["<?xml", "<rss", "<feed", "<rdf:", "<!--", "<!DOCTYPE"].iter().any(|tag| start.starts_with(tag))
}

pub fn read(xml: &str) -> Result<Table, Unreadable> {
    let mut reader = Reader::from_str(xml);
    let mut table = Table::default();
    let mut columns = HashMap::<String, usize>::new();
    let mut line = 1;
    let mut counted = 0;
    let mut depth = 0_usize;
    // The nesting depth of the item element that is being read, and its row so far.
    let mut item: Option<(usize, Line)> = None;
    // The text of the column element that is being read, and the range of that text that is inside a child element
    // `content`.
    let mut text = String::new();
    let mut content = 0..0;
    loop {
        let position = (reader.buffer_position() as usize).clamp(counted, xml.len());
        line += xml.as_bytes()[counted..position].iter().filter(|byte| **byte == b'\n').count() as u64;
        counted = position;
        let damaged =
            |why: &str| Unreadable { line, why: format!("the XML is damaged ({}): export it again", escaped(why)) };
        match reader.read_event().map_err(|error| damaged(&error.to_string()))? {
            Event::Start(tag) => {
                depth += 1;
                if item.is_none() && matches!(tag.local_name().as_ref(), "item" | "entry") {
                    item = Some((depth, Line { number: line, ..Line::default() }));
                } else if item.as_ref().is_none_or(|(at, _)| depth == at + 1) {
                    text.clear();
                    content = 0..0;
                } else if tag.local_name().as_ref() == "content" {
                    content = text.len()..text.len();
                }
            }
            Event::Text(part) => text.push_str(&part),
            Event::CData(part) => text.push_str(&part),
            Event::GeneralRef(name) => {
                let entity = format!("&{};", &*name);
                text.push_str(&unescape(&entity).unwrap_or(entity.as_str().into()));
            }
            Event::End(tag) => {
                // Only an item's direct children are columns. For example, `shipping` has a nested `price` that is not
                // the item's price.
                if let Some((_, row)) = item.as_mut().filter(|(at, _)| depth == at + 1) {
                    let next = columns.len();
                    let column = *columns.entry(tag.local_name().as_ref().to_owned()).or_insert(next);
                    if column == MAX_ELEMENTS {
                        let why = format!(
                            "the items have more than {MAX_ELEMENTS} different elements: give all items the same ones"
                        );
                        return Err(Unreadable { line, why });
                    }
                    // Prefer the child `content`, because Google's `structured_title` also has a child that names the
                    // title's origin.
                    let value = if content.is_empty() { &text[..] } else { &text[content.clone()] };
                    let cell = Cell { column, raw: value.trim().into(), kind: Kind::Quoted };
                    match row.cells.binary_search_by_key(&column, |cell| cell.column) {
                        // Atom entries have their own `id`. The product's namespaced id, such as `g:id`, replaces it.
                        Ok(at) if tag.name().as_ref().ends_with(":id") => row.cells[at] = cell,
                        Ok(_) => {}
                        Err(at) => row.cells.insert(at, cell),
                    }
                } else if let Some((_, row)) = item.take_if(|(at, _)| *at == depth) {
                    table.push(row)?;
                } else if tag.local_name().as_ref() == "content" {
                    content.end = text.len();
                }
                depth = depth.saturating_sub(1);
            }
            Event::Eof if depth > 0 => return Err(damaged("it is cut off")),
            Event::Eof => break,
            _ => {}
        }
    }
    if table.lines.is_empty() {
        return Err(Unreadable { line: 1, why: "this XML has no items: give an RSS or Atom feed, or CSV".to_owned() });
    }
    let cells = columns.into_iter().map(|(name, column)| Cell { column, raw: name.into(), kind: Kind::Bare }).collect();
    table.push(Line { number: 1, cells, ..Line::default() })?;
    table.lines.rotate_right(1);
    Ok(table)
}
