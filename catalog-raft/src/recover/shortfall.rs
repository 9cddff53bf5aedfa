//! Handles a recovery that cannot reach its target: it fails and names the revision that it can reach, unless
//! `--allow-partial` was given.

use std::fmt::Display;

use anyhow::ensure;
use archive::format_time;
use catalog_model::Revision;
use server_kit::output::note;

#[derive(Debug, Clone, Copy)]
pub(super) struct Shortfall {
    pub is_allowed: bool,
}

impl Shortfall {
    /// Reports that `obstacle` ends the recovery at the revision `reached`, whose time is `time_ms`: as a warning if a
    /// partial recovery is allowed, and otherwise as an error.
    pub fn of_revision(self, obstacle: impl Display, reached: Revision, time_ms: u64) -> anyhow::Result<()> {
        let time = format_time(time_ms);
        ensure!(
            self.is_allowed,
            "{obstacle}. Revision {reached} of {time} can be recovered: accept that with --until {reached} or --allow-partial"
        );
        note(format_args!("WARNING: {obstacle}. The backup ends at revision {reached} of {time}"));
        Ok(())
    }
}
