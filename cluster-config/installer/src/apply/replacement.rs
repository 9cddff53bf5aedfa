//! `apply --replace`: gives a machine's replica a new id in the layout, because a replica with an empty disk must not
//! vote under the old id.

use std::{fs, path::Path};

use anyhow::{Context, ensure};
use cluster_layout::{CatalogNode, Layout, layout::edit};

use super::fleet::Fleet;
use crate::{bundle, host, machine::plan::Contents};

#[derive(Debug, Clone)]
pub(super) struct Replacement {
    pub old: String,
    /// The address of the replacement machine. `None` if the address stays the same.
    pub new: Option<String>,
}

impl Replacement {
    pub fn parse(text: &str) -> Result<Self, &'static str> {
        let (old, new) = text.split_once('=').map_or((text, None), |(old, new)| (old, Some(new)));
        let old = host::parse(old)?;
        Ok(Self { new: new.map(host::parse).transpose()?.filter(|new| *new != old), old })
    }

    /// Whether the old machine is empty although its replica has joined the Raft group. If not, an earlier run has
    /// already replaced the replica.
    pub fn is_lost(&self, fleet: &Fleet) -> bool {
        let member = fleet.members.iter().find(|member| member.host() == self.old);
        member.is_some_and(|member| {
            let has_joined = member.replica.as_ref().is_some_and(|own| fleet.voters().iter().any(|id| *id >= own.id));
            has_joined && member.report.contents == Some(Contents::Empty)
        })
    }

    /// Gives the replica a new id and address in the layout at `path`, unless an earlier run has already moved the
    /// machine.
    pub fn edit(&self, path: &Path) -> anyhow::Result<()> {
        let Self { old, new } = self;
        let mut text = fs::read_to_string(path)?;
        let layout = Layout::parse(&text, path)?;
        let hosts = bundle::hosts(&layout);
        let has_new = new.as_ref().is_some_and(|new| hosts.contains(new));
        if has_new && !hosts.contains(old) {
            return Ok(());
        }
        bundle::ensure_has_host(&layout, old)?;
        ensure!(!has_new, "{} is in the layout already: name a new machine", new.as_ref().unwrap_or(old));
        if let Some(lost) = layout.catalogs.iter().find(|node| bundle::host_of(&layout, &node.name) == old) {
            ensure!(
                layout.catalogs.len() > 1,
                "{old} has the only replica, so no other has its data. If it runs, add the new machine with cluster-config add \
                 --host, and then retire this one. Otherwise change its address in the layout, and use --restore"
            );
            let id =
                layout.catalogs.iter().map(|node| node.id).chain(layout.retired.iter().copied()).max().unwrap_or(0) + 1;
            text = edit::replace(&text, lost.id, &CatalogNode { id, replaces: Some(lost.id), ..lost.clone() })?;
        }
        if let Some(new) = new {
            text = edit::move_host(&text, old, new)?;
        }
        Layout::parse(&text, path)?;
        edit::save(path, &text).with_context(|| format!("cannot write {}", path.display()))
    }
}
