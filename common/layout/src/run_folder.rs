//! Finds the layout of the cluster that runs on this machine. A run folder records it, so that later commands need no
//! option.

use std::path::Path;

use anyhow::Context;
use serde::{Deserialize, Serialize};

use crate::{file::unless_missing, layout::edit};

/// The layout to use if none is given or recorded.
pub const DEFAULT_LAYOUT: &str = "4";
/// The file in the run folder that records the cluster's layout.
const FILE: &str = "cluster.json";

/// Which layout the cluster of a run folder uses.
#[derive(Debug, Serialize, Deserialize)]
pub struct Record {
    /// A number or an absolute path.
    pub layout: String,
    /// If `layout` is a copy of an included layout: the number of that layout.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub copy_of: Option<String>,
}

impl Record {
    /// Returns `None` if `run_dir` has no cluster.
    pub fn read(run_dir: &Path) -> anyhow::Result<Option<Self>> {
        let path = run_dir.join(FILE);
        let text = unless_missing(std::fs::read_to_string(&path));
        let text = text.with_context(|| format!("cannot read {}", path.display()))?;
        let saved = text.map(|text| serde_json::from_str(&text)).transpose();
        saved.with_context(|| format!("{} is damaged: write {{\"layout\": \"4\"}} into it", path.display()))
    }

    /// Writes the record into `run_dir`, which must exist.
    pub fn write(&self, run_dir: &Path) -> anyhow::Result<()> {
        let path = run_dir.join(FILE);
        edit::save(&path, &serde_json::to_string(self)?).with_context(|| format!("cannot write {}", path.display()))
    }

    /// Returns the path of the cluster's own copy if `selector` names the layout that was copied, and otherwise
    /// `selector`.
    pub fn current(&self, selector: String) -> String {
        if self.copy_of.as_ref() == Some(&selector) { self.layout.clone() } else { selector }
    }
}

/// The layout of the cluster in `run_dir`, if there is one: a number or an absolute path.
pub fn selector(run_dir: &Path) -> anyhow::Result<Option<String>> {
    Ok(Record::read(run_dir)?.map(|saved| saved.layout))
}

/// Whether `run_dir` has the cluster's own copy of an included layout.
pub fn has_layout_copy(run_dir: &Path) -> bool {
    matches!(Record::read(run_dir), Ok(Some(Record { copy_of: Some(_), .. })))
}

/// Returns the path `layout` as a value for `-c`, or `None` if it does not exist. An unreadable path counts as
/// existing, so that the later error names the permission problem.
pub fn installed(layout: &Path) -> Option<String> {
    layout.try_exists().unwrap_or(true).then(|| layout.to_string_lossy().into_owned())
}
