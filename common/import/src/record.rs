//! The undo file: a record of the requests that an import has sent, and of their outcomes. catalogctl also resumes an
//! interrupted import from it, and the Admin view writes the same format.
//!
//! The file has one JSON document on each line: a [`Header`], and then [`Event`]s. A request is recorded before it is
//! sent, so one without an outcome may or may not have taken effect. The requests need no separate inverse: a changed
//! row has its earlier values as its condition, and the journal has the rest at the revision of the outcome.

use std::{collections::BTreeMap, io::BufRead};

use http_api::json::{PreviewRequest, StorePosition};
use serde::{Deserialize, Serialize};

/// Why an undo file does not fit a store.
pub const OTHER_HISTORY: &str = "the import was made in another store, or before this one was restored, so its item numbers and figures may mean something else now";
/// The version of the format.
const VERSION: u32 = 1;
/// The most bytes of a line: a request of 1 MiB, with its line numbers.
const MAX_LINE: u64 = 4 << 20;

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Header {
    catalog_store_undo: u32,
    /// The id of the import, from which the undo's keys and its reason in the journal are made.
    pub id: String,
    /// What was imported or changed, for messages.
    pub name: String,
    pub time: String,
    pub position: StorePosition,
}

impl Header {
    pub fn new(id: String, name: String, time: String, position: StorePosition) -> Self {
        Self { catalog_store_undo: VERSION, id, name, time, position }
    }

    /// The header of an undo file, or `None` if `file` is of another kind.
    pub fn of(file: &[u8]) -> Option<Self> {
        let start = &file[..file.len().min(4096)];
        serde_json::from_slice(without_mark(start.split(|byte| *byte == b'\n').next()?)).ok()
    }
}

fn without_mark(line: &[u8]) -> &[u8] {
    line.strip_prefix("\u{feff}".as_bytes()).unwrap_or(line)
}

#[derive(Debug, Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Event {
    /// Replaces any earlier request of the same part, which then certainly had no effect.
    Sent(Sent),
    Done(Done),
    /// The request of this part had no effect.
    NotDone {
        part: u64,
    },
    /// An undo has run to its end.
    Undone {},
}

#[derive(Debug, Clone, Serialize, Deserialize)]
pub struct Sent {
    pub part: u64,
    pub key: String,
    /// When the request was first sent, in milliseconds since 1970.
    pub time_ms: u64,
    pub request: PreviewRequest,
    /// How many rows of the plan this part has, including those that are left out.
    #[serde(default)]
    pub rows: u64,
    /// The rows that the plan had in this part, and that the request no longer has.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub left_out: Vec<LeftOut>,
}

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub struct LeftOut {
    pub line: u64,
    pub item_number: u64,
    pub why: Obstacle,
}

/// Why a row of a confirmed plan was not applied.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Obstacle {
    Withdrawn,
    /// Somebody has changed a field that the row would overwrite.
    Edited,
    /// The stock has changed since the plan.
    Moved,
    /// The stock has changed, possibly by an earlier request of this import whose key the store may have forgotten.
    Unsure,
    /// An earlier request has had the effect of the row, and its key no longer shows that.
    AlreadyIn,
}

/// The outcome of a part. It has the members of the store's response.
#[derive(Debug, Clone, Copy, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Done {
    pub part: u64,
    pub revision: u64,
    pub added: u64,
    pub kept: u64,
    /// The number of items whose stock has changed.
    pub changed: u64,
    pub ended_holds: u64,
}

#[derive(Debug, Clone, Copy)]
pub enum Outcome {
    Unknown,
    Done(Done),
    NotDone,
}

/// An undo file, with the latest request and the outcome of each part.
#[derive(Debug)]
pub struct Record {
    pub header: Header,
    pub parts: BTreeMap<u64, (Sent, Outcome)>,
    pub is_undone: bool,
    /// The length of the file without a last line that a crash has cut off.
    pub intact_bytes: u64,
}

impl Record {
    /// Reads an undo file. Unless it is read `to_undo` the import, finished parts keep only their last line
    /// number, so that memory does not grow with the rows.
    pub fn read(mut file: impl BufRead, to_undo: bool) -> Result<Self, String> {
        let mut line = Vec::new();
        let mut next = |line: &mut Vec<u8>| {
            line.clear();
            std::io::Read::take(&mut file, MAX_LINE)
                .read_until(b'\n', line)
                .map_err(|error| format!("it cannot be read: {error}"))
        };
        let intact_bytes = next(&mut line)? as u64;
        let header = Header::of(&line).ok_or("it is not an undo file")?;
        if header.catalog_store_undo != VERSION {
            return Err(format!(
                "its version is {}, not {VERSION}: use the release that wrote it",
                header.catalog_store_undo
            ));
        }
        let mut record = Self { header, parts: BTreeMap::new(), is_undone: false, intact_bytes };
        for number in 2.. {
            let length = next(&mut line)? as u64;
            let is_last = !line.ends_with(b"\n") && length < MAX_LINE;
            match serde_json::from_slice(&line) {
                Ok(event) => record.apply(event, to_undo),
                Err(_) if is_last => break,
                Err(_) if line.trim_ascii().is_empty() => {}
                Err(error) => return Err(format!("its line {number} is damaged ({error})")),
            }
            record.intact_bytes += length;
        }
        Ok(record)
    }

    pub fn apply(&mut self, event: Event, keeps_bodies: bool) {
        let (part, outcome) = match event {
            Event::Sent(sent) => {
                self.parts.insert(sent.part, (sent, Outcome::Unknown));
                return;
            }
            Event::Undone {} => {
                self.is_undone = true;
                return;
            }
            Event::Done(done) => (done.part, Outcome::Done(done)),
            Event::NotDone { part } => (part, Outcome::NotDone),
        };
        let Some((sent, known)) = self.parts.get_mut(&part) else { return };
        *known = outcome;
        if !keeps_bodies && matches!(outcome, Outcome::Done(_)) {
            sent.request.body = Box::default();
            sent.request.lines = Vec::from_iter(sent.request.lines.last().copied());
        }
    }
}
