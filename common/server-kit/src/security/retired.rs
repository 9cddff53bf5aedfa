//! Tracks the ids of replicas that were removed from the Raft group. Their certificates are still valid, so every port
//! must refuse them.
//!
//! There are two sources. The layout's `retired` list is complete, but the layout on this machine may be outdated. The
//! group's member list is always available, but cannot distinguish a removed replica with the highest id from a replica
//! that is about to join.

use std::{
    collections::BTreeSet,
    path::PathBuf,
    sync::{Arc, PoisonError, RwLock},
};

use catalog_net::client::CatalogClient;
use cluster_layout::Layout;
use cluster_tls::Principal;
use tokio::time::sleep;

use super::RELOAD_EVERY;

/// The ids of the replicas that this server knows to be removed from the Raft group.
#[derive(Debug, Default)]
pub struct Retired {
    layout_file: Option<PathBuf>,
    listed: RwLock<Vec<u64>>,
    members: Arc<RwLock<BTreeSet<u64>>>,
}

impl Retired {
    pub(super) fn of(layout: &Layout) -> Self {
        let layout_file = if layout.tls.is_some() { layout.file.clone() } else { None };
        Self { layout_file, listed: layout.retired.clone().into(), members: Arc::default() }
    }

    /// Starts a task that tracks the Raft group's members, using the statuses that `catalog` already receives.
    pub fn follow(&self, catalog: &CatalogClient) {
        if catalog.transport().credentials().is_none() {
            return;
        }
        let members = Arc::downgrade(&self.members);
        let catalog = catalog.clone();
        tokio::spawn(async move {
            while let Some(members) = members.upgrade() {
                // Take the union of all member lists: a membership change that only some replicas have may still be
                // undone.
                let live =
                    Vec::from_iter(catalog.replicas().map(|replica| replica.id).filter(|id| catalog.is_live(*id)));
                let statuses = live.into_iter().filter_map(|id| catalog.last_status(id));
                let ids = BTreeSet::from_iter(statuses.flat_map(|it| it.voters.into_iter().chain(it.learners)));
                if !ids.is_empty() {
                    *members.write().unwrap_or_else(PoisonError::into_inner) = ids;
                }
                sleep(RELOAD_EVERY).await;
            }
        });
    }

    /// Refuses the certificate of a retired replica.
    pub fn check(&self, holder: Principal) -> Result<(), String> {
        let Principal::Catalog(id) = holder else { return Ok(()) };
        let members = self.members.read().unwrap_or_else(PoisonError::into_inner);
        // A new member always gets a higher id than all earlier members, so a missing lower id was removed.
        let has_left = !members.contains(&id) && members.last().is_some_and(|newest| *newest > id);
        if has_left || self.listed.read().unwrap_or_else(PoisonError::into_inner).contains(&id) {
            return Err(format!("{holder} is retired: it was removed from the group, and its certificate is refused"));
        }
        Ok(())
    }

    /// Waits until `holder` is a retired replica, and returns the refusal's message. Never returns for any other
    /// holder.
    pub async fn wait_for(&self, holder: Option<Principal>) -> String {
        let Some(holder @ Principal::Catalog(_)) = holder else { return std::future::pending().await };
        loop {
            sleep(RELOAD_EVERY).await;
            if let Err(why) = self.check(holder) {
                return why;
            }
        }
    }

    /// Reloads `retired` from the layout file. Returns a description of the change, or `None` if nothing changed.
    pub(super) fn reload(&self) -> anyhow::Result<Option<String>> {
        let Some(file) = &self.layout_file else { return Ok(None) };
        let retired = Layout::load(&file.to_string_lossy())?.retired;
        let mut listed = self.listed.write().unwrap_or_else(PoisonError::into_inner);
        let news = (retired != *listed).then(|| format!("reloaded the retired ids: {retired:?}"));
        *listed = retired;
        Ok(news)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn former_members_and_listed_ids_are_refused_but_not_one_that_is_about_to_join() {
        let members = Arc::new(RwLock::new([1, 3, 4].into()));
        let retired = Retired { layout_file: None, listed: vec![5].into(), members };
        assert_eq!((1..=6).filter(|id| retired.check(Principal::Catalog(*id)).is_err()).collect::<Vec<_>>(), [2, 5]);
        assert!(retired.check(Principal::Order(2)).is_ok());
    }
}
