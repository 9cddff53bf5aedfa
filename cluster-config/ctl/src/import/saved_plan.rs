//! The plan of an import in the form in which it is sent, and saved as `FILE.import-plan`.
//!
//! A plan depends on the store's contents, which the import itself changes. So an interrupted import resumes with the
//! saved plan. The file has a [`Summary`] in its first line, and a request in each further line.

use std::{
    fs::File,
    io::{self, BufRead, BufReader, Seek, Write},
    path::Path,
};

use cluster_layout::file::Replacement;
use http_api::json::PreviewRequest;
use item_files::Places;
use serde::{Deserialize, Serialize};

use super::planning::Plan;
use crate::cli::{Existing, Import};

pub const ENDING: &str = "import-plan";

/// What an import needs to know of its plan besides the requests.
#[derive(Debug, Clone, Default, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Summary {
    /// The digest of the imported file. A resumed import must have the same file, and the same `options`.
    pub digest: String,
    pub options: String,
    /// The command that continues the import, if its options were answers at a terminal.
    pub command: Option<String>,
    pub places: Places,
    /// The store's revision when the file was compared with it.
    pub revision: u64,
    /// The number of rows in all requests.
    pub rows: u64,
    pub is_ordered: bool,
    /// Whether the row of a withdrawn item is skipped. Otherwise it stops the import.
    pub skips_withdrawn: bool,
    pub sets_stock: bool,
    /// The name and the units of the delivery, if the file is one.
    pub delivery: Option<(String, u128)>,
    pub updated: u64,
    pub kept: u64,
    pub changed_prices: u64,
    /// The identifiers in the file, such as SKUs, that match no item in the store.
    pub unknown: Vec<String>,
}

pub fn options_text(args: &Import) -> String {
    format!("{:?}", args.choices())
}

#[derive(Debug)]
pub struct SavedPlan {
    pub summary: Summary,
    requests: BufReader<File>,
}

impl SavedPlan {
    pub fn new(Plan { report, store, kept, rows }: Plan, args: &Import, digest: String, places: Places) -> Self {
        let summary = Summary {
            digest,
            options: options_text(args),
            command: args.repetition(),
            places,
            revision: store.revision,
            rows,
            is_ordered: report.is_ordered,
            skips_withdrawn: args.existing.is_some_and(|existing| existing != Existing::Refuse),
            sets_stock: report.sets_stock,
            delivery: report.delivery,
            updated: report.overview.updated,
            kept: report.kept,
            changed_prices: report.overview.changed_prices(),
            unknown: report.unknown,
        };
        Self { summary, requests: BufReader::new(kept) }
    }

    pub fn load(path: &Path) -> io::Result<Self> {
        let mut requests = BufReader::new(File::open(path)?);
        let mut line = String::new();
        requests.read_line(&mut line)?;
        Ok(Self { summary: serde_json::from_str(&line)?, requests })
    }

    /// Saves a new plan. Call this before any request is read.
    pub fn save(&mut self, path: &Path) -> io::Result<()> {
        let mut file = Replacement::begin(path, 0o666)?;
        file.write_all((serde_json::to_string(&self.summary)? + "\n").as_bytes())?;
        io::copy(&mut BufReader::with_capacity(1 << 20, self.requests.get_ref()), &mut file)?;
        self.requests.rewind()?;
        file.commit()
    }

    pub fn next_request(&mut self) -> io::Result<Option<PreviewRequest>> {
        let mut line = String::new();
        if self.requests.read_line(&mut line)? == 0 {
            return Ok(None);
        }
        Ok(Some(serde_json::from_str(&line)?))
    }
}
