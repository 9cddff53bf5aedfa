//! Splits the rows of a file into batches. The same file with the same size limits always gives the same batches.

use std::{collections::VecDeque, io::Read};

use http_api::json::ImportRow;
use import_plan::{BATCH_BYTES, BATCH_ROWS};

use super::rows::{Row, Rows, Unreadable};
use crate::cli::Existing;

/// A batch of imported rows, serialised and ready to be sent.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Batch {
    /// The index of the batch within the import, counted from 0.
    pub number: u64,
    /// The line number in the file of each of the batch's rows.
    pub lines: Vec<u64>,
    /// The JSON request body: `{"items": […], "existing": …}`.
    pub body: Vec<u8>,
}

/// The size limits of a batch. A batch always has at least one row, even if that row exceeds them.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Cut {
    pub rows: usize,
    pub bytes: usize,
}

impl Cut {
    /// The largest batch that the store accepts.
    pub const FULL: Self = Self { rows: BATCH_ROWS, bytes: BATCH_BYTES };
}

pub type RowStream<'a> = Box<dyn Iterator<Item = Result<(u64, ImportRow), Unreadable>> + 'a>;

/// Streams the rows of a validated file. The stream ends with an error if the file's digest is no longer `digest`.
pub fn streamed<'a>(mut rows: Rows<impl Read + 'a>, existing: Existing, digest: &'a str) -> RowStream<'a> {
    let mut next = move || {
        let Some(found) = rows.read().transpose()? else {
            // A changed file is an error even if all its rows are valid, because the saved progress refers to the old
            // rows.
            let changed = Unreadable { line: 1, why: "the file has changed since it was checked".to_owned() };
            return if rows.digest() == digest { Ok(None) } else { Err(changed) };
        };
        let row = found.row.map_err(|why| Unreadable { line: found.line, why })?;
        // Send an empty limit only in an update, where it removes the item's limit.
        let limit = rows.per_customer().filter(|limit| limit.is_some() || existing == Existing::Update);
        let row = ImportRow {
            item_number: Some(row.item_number.into()),
            title: Some(row.title),
            topic: Some(row.topic),
            cost: Some(row.cost.into()),
            quantity: Some(row.quantity.into()),
            per_customer: limit.map(|limit| limit.map(Into::into)),
            ..ImportRow::default()
        };
        Ok(Some((found.line, row)))
    };
    Box::new(std::iter::from_fn(move || next().transpose()))
}

pub struct Batches<'a> {
    streams: VecDeque<RowStream<'a>>,
    existing: Existing,
    number: u64,
    /// The line number and JSON of a row that did not fit into the previous batch, and starts the next batch.
    held: Option<(u64, Vec<u8>)>,
}

impl<'a> Batches<'a> {
    /// Creates the batches for `streams`, in order. A batch never mixes the rows of two streams.
    pub fn new(streams: impl Into<VecDeque<RowStream<'a>>>, existing: Existing) -> Self {
        Self { streams: streams.into(), existing, number: 0, held: None }
    }

    /// The number of the next batch.
    pub fn number(&self) -> u64 {
        self.number
    }

    pub fn cut(&mut self, cut: Cut) -> Result<Option<Batch>, Unreadable> {
        let mut body = b"{\"items\":[".to_vec();
        let mut lines = Vec::new();
        while lines.is_empty() || lines.len() < cut.rows {
            let Some((line, row)) = self.next_row()? else { break };
            if !lines.is_empty() && body.len() + row.len() > cut.bytes {
                self.held = Some((line, row));
                break;
            }
            if !lines.is_empty() {
                body.push(b',');
            }
            body.extend(row);
            lines.push(line);
        }
        if lines.is_empty() {
            return if self.streams.pop_front().is_some() { self.cut(cut) } else { Ok(None) };
        }
        body.extend(format!("],\"existing\":{}}}", serde_json::json!(self.existing)).bytes());
        let number = self.number;
        self.number += 1;
        Ok(Some(Batch { number, lines, body }))
    }

    fn next_row(&mut self) -> Result<Option<(u64, Vec<u8>)>, Unreadable> {
        if let Some(held) = self.held.take() {
            return Ok(Some(held));
        }
        let Some((line, row)) = self.streams.front_mut().and_then(Iterator::next).transpose()? else { return Ok(None) };
        Ok(Some((line, serde_json::to_vec(&row).expect("a struct of text and numbers is always JSON"))))
    }
}

impl Batch {
    /// Parses the batch's rows back from its body. Returns no rows unless each has all five basic columns:
    /// `item_number`, `title`, `topic`, `cost` and `quantity`.
    pub fn rows(&self) -> Vec<Row> {
        #[derive(serde::Deserialize)]
        struct Body {
            items: Vec<Row>,
        }
        serde_json::from_slice(&self.body).map(|body: Body| body.items).unwrap_or_default()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn batches(text: &str) -> Vec<Batch> {
        let digest = crate::import::check::check(text.as_bytes(), drop).expect("a valid file").digest;
        let rows = streamed(Rows::new(text.as_bytes()).expect("a header"), Existing::Keep, &digest);
        let mut batches = Batches::new([rows], Existing::Keep);
        std::iter::from_fn(|| batches.cut(Cut::FULL).expect("rows")).collect()
    }

    #[test]
    fn every_row_is_in_one_batch_within_the_limits() {
        // JSON writes this character with six bytes, so bytes and not rows limit the later batches.
        let rows: String =
            (1..=5000).map(|n| format!("{n},{},t,1,1\n", "\u{1}".repeat(if n > 2500 { 1000 } else { 1 }))).collect();
        let text = format!("item_number,title,topic,cost,quantity\n{rows}");
        let batches = batches(&text);
        let numbers: Vec<u64> = batches.iter().flat_map(Batch::rows).map(|row| row.item_number).collect();
        assert_eq!(numbers, (1..=5000).collect::<Vec<_>>());
        assert_eq!(
            batches.iter().map(|batch| batch.number).collect::<Vec<_>>(),
            (0..batches.len() as u64).collect::<Vec<_>>()
        );
        for batch in &batches {
            let body: serde_json::Value = serde_json::from_slice(&batch.body).expect("JSON");
            assert_eq!((body["existing"].as_str(), batch.rows().len()), (Some("keep"), batch.lines.len()));
            assert!(batch.body.len() <= 1 << 20 && batch.lines.len() <= BATCH_ROWS);
        }
        assert_eq!(batches[0].lines.len(), BATCH_ROWS);
        assert!(batches[3].lines.len() < 200, "rows of 6 KB: {}", batches[3].lines.len());
        assert_eq!(batches, self::batches(&text), "the same file gives the same batches");
    }

    #[test]
    fn a_file_without_rows_has_no_batch() {
        assert!(batches("item_number,title,topic,cost,quantity\n").is_empty());
    }
}
