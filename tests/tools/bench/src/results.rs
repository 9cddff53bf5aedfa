//! The contents of `results.json`: everything needed to write the page, or to resume a run.

use std::{collections::BTreeMap, path::Path};

use anyhow::{Context, ensure};
use serde::{Deserialize, Serialize};

use crate::{figure::Figure, setup::Setup};

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Results {
    pub setup: Setup,
    /// The day on which the run began.
    pub date: String,
    /// The command that began it, and those that resumed it.
    pub commands: Vec<String>,
    /// The share of the processors that was in use before the run, from 0 to 1.
    #[serde(default)]
    pub busy: f64,
    /// In order of measurement.
    pub figures: Vec<Figure>,
    /// Rows that did not finish, with the reason.
    pub failures: BTreeMap<String, String>,
}

impl Results {
    /// An empty run that begins today.
    pub fn new(setup: Setup) -> Self {
        Self { setup, date: jiff::Timestamp::now().strftime("%F").to_string(), ..Self::default() }
    }

    /// Reads an earlier run, which must have had the same setup.
    pub fn load(path: &Path, setup: &Setup) -> anyhow::Result<Self> {
        let advice = || format!("cannot resume {}; start a new run", path.display());
        let results: Self = serde_json::from_slice(&std::fs::read(path).with_context(advice)?).with_context(advice)?;
        ensure!(
            results.setup == *setup,
            "{}: its setup was {:?}, but the current one is {setup:?}",
            advice(),
            results.setup
        );
        Ok(results)
    }

    pub fn is_complete(&self, row: &str) -> bool {
        !self.failures.contains_key(row) && self.figures.iter().any(|figure| figure.row == row)
    }

    /// Removes what an unfinished row has left, so that it can be measured again.
    pub fn forget(&mut self, row: &str) {
        self.figures.retain(|figure| figure.row != row);
        self.failures.remove(row);
    }
}
