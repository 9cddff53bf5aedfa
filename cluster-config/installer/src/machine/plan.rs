//! Decides whether a machine's replica starts with its own data, as a new store, or from a backup.

use anyhow::{bail, ensure};
use cluster_layout::CatalogNode;
use serde::{Deserialize, Serialize};

use super::system::DATA;

#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Start {
    /// The replica starts with the data that it has, or joins a running Raft group as a new member.
    AsItIs,
    NewStore,
    Restore,
}

/// The state of a replica's data folder, as `catalog-raft --inspect` reports it.
#[derive(Debug, Clone, Copy, PartialEq, Eq, Serialize, Deserialize)]
pub enum Contents {
    Data,
    Staged,
    Empty,
}

#[derive(Debug)]
pub struct Facts<'a> {
    pub replica: &'a CatalogNode,
    pub host: &'a str,
    pub wanted: Start,
    pub contents: Contents,
    /// Whether the machine has the data of any replica, not only of `replica`.
    pub has_any_data: bool,
    pub may_set_aside: bool,
    /// Whether the machine's state or the layout shows that the store has been started before.
    pub has_existed: bool,
    /// The highest id among the Raft group's voters. `None` if no member of a group responds.
    pub newest_voter: Option<u64>,
}

impl Facts<'_> {
    pub fn decide(&self) -> anyhow::Result<Start> {
        let name = &self.replica.name;
        let replace = format!(
            "run cluster-config apply --replace {} as the operator, or by hand cluster-config replace {name}",
            self.host
        );
        if self.wanted == Start::Restore {
            ensure!(
                self.newest_voter.is_none(),
                "replicas of this store run and have data, so nothing was restored. If only this machine was lost, {replace}. To \
                 restore all the same, first run on every machine: sudo systemctl stop catalog-store"
            );
            ensure!(
                !self.has_any_data || self.may_set_aside,
                "{DATA} has data, so nothing was restored: add --set-aside to move it into a subfolder"
            );
            return Ok(Start::Restore);
        }
        match (self.contents, self.newest_voter) {
            (Contents::Data | Contents::Staged, _) => Ok(Start::AsItIs),
            (_, Some(newest)) if self.replica.id > newest => Ok(Start::AsItIs),
            (_, Some(_)) => {
                bail!("the store runs, and {DATA} has no data of {name}: mount its disk. If that is lost, {replace}")
            }
            _ if self.wanted == Start::NewStore && !self.has_existed && !self.has_any_data => Ok(Start::NewStore),
            _ => bail!(
                "{DATA} has no data of {name}, and no replica with data responds. {} If the store has data, mount its disk, or check \
                 the other machines and the firewall. If all disks are lost, add --restore with the archive's URL or a backup",
                if self.has_existed || self.has_any_data {
                    "This store has been started before: a new one needs a new cluster-config init."
                } else {
                    "For a first start, add --new-store."
                }
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use cluster_layout::Layout;

    use super::*;

    #[test]
    fn no_sign_of_a_store_is_ever_ignored() {
        let replica = &Layout::load("4").unwrap().catalogs[1];
        let mut decided = Vec::new();
        for case in 0..3 * 3 * 3 * 8 {
            let wanted = [Start::AsItIs, Start::NewStore, Start::Restore][case % 3];
            let contents = [Contents::Data, Contents::Staged, Contents::Empty][case / 3 % 3];
            let newest_voter = [None, Some(1), Some(3)][case / 9 % 3];
            let [has_other_data, may_set_aside, has_existed] = [1, 2, 4].map(|bit| (case / 27) & bit > 0);
            let has_any_data = has_other_data || contents == Contents::Data;
            let facts =
                Facts { replica, host: "b", wanted, contents, has_any_data, may_set_aside, has_existed, newest_voter };
            let start = facts.decide().ok();
            let is_asked_and_down = start == Some(wanted) && newest_voter.is_none();
            let is_right = match start {
                Some(Start::NewStore) => is_asked_and_down && !has_any_data && !has_existed,
                Some(Start::Restore) => is_asked_and_down && (may_set_aside || !has_any_data),
                Some(Start::AsItIs) => {
                    wanted != Start::Restore && (contents != Contents::Empty || newest_voter == Some(1))
                }
                None => wanted == Start::Restore || contents == Contents::Empty,
            };
            assert!(is_right, "{start:?}: {facts:?}");
            decided.extend(start);
        }
        assert!(decided.contains(&Start::NewStore) && decided.contains(&Start::Restore));
    }
}
