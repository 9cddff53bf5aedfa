//! Commits commands through the leader.

use catalog_model::{
    protocol::{MAX_SUBMIT, Refusal},
    v2,
};
use tokio::time::Instant;

use super::{CatalogClient, Error, leader};
use crate::timing::Timing;

impl CatalogClient {
    /// Commits 1 to [`MAX_SUBMIT`] commands, in order. Finds the leader, follows redirects, and retries with the same
    /// command ids after elections and lost responses, until `deadline`.
    ///
    /// A command that the group's feature level does not support yet gets [`v2::Outcome::UpgradeRequired`], and the
    /// other commands are still executed.
    ///
    /// # Errors
    /// [`Error::Refused`] only if no attempt can have taken effect; otherwise [`Error::Unknown`].
    pub async fn submit_v2(&self, commands: Vec<v2::Command>, deadline: Instant) -> Result<v2::Submitted, Error> {
        let mut submitted = self.submit_with_notes(commands, deadline).await?;
        submitted.answers.iter_mut().for_each(|answer| drop(answer.outcome.take_notes()));
        Ok(submitted)
    }

    /// Commits commands as [`CatalogClient::submit_v2`] does, but keeps the extra notes that the replica attaches to
    /// outcomes.
    #[doc(hidden)]
    pub async fn submit_with_notes(
        &self,
        commands: Vec<v2::Command>,
        deadline: Instant,
    ) -> Result<v2::Submitted, Error> {
        self.submit_timed(commands, deadline, &mut Timing::default()).await
    }

    /// Commits commands as [`CatalogClient::submit_with_notes`] does, and records the time spent in each stage in
    /// `timing`.
    #[doc(hidden)]
    pub async fn submit_timed(
        &self,
        commands: Vec<v2::Command>,
        deadline: Instant,
        timing: &mut Timing,
    ) -> Result<v2::Submitted, Error> {
        let count = commands.len();
        if !(1..=MAX_SUBMIT).contains(&count) {
            return Err(Error::Refused(Refusal::Invalid(format!(
                "a request must have 1 to {MAX_SUBMIT} commands, not {count}"
            ))));
        }
        self.deliveries().sizes.observe(count as u64);
        let group = self.group();
        let mut request = v2::Request::Submit { commands, wait_ms: 0 };
        match leader::ask(&self.0.shared, &mut request, None, deadline, timing).await? {
            v2::Response::Submitted(submitted) if submitted.answers.len() == count => {
                let newest = submitted.answers.iter().map(|answer| answer.version.revision).max();
                self.0.shared.newest.learn(group, newest.unwrap_or(0));
                Ok(submitted)
            }
            // The leader received the commands, but its response is malformed, so their outcome is unknown.
            _ => Err(Error::Unknown),
        }
    }
}
