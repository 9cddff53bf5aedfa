//! What happens when a recovery cannot reach its target: it fails and names what it can reach, unless less was asked for.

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
    /// The recovery ends at `reached`, whose time is `time_ms`, because of `obstacle`.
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
