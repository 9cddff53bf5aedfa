//! The steps of `cluster-config rescue` on one machine. None of them moves or replaces the replica's data.

use std::{path::Path, process::Command};

use anyhow::Context;
use cluster_layout::Layout;
use serde_json::{Value, json};

use super::messages::RescueStep;
use crate::{
    bucket,
    bundle::INSTALLED_LAYOUT,
    closed,
    machine::{
        Machine, recovery,
        system::{DATA, program},
        units,
    },
    rescue,
};

pub(super) async fn run(machine: &Machine, step: RescueStep) -> anyhow::Result<Value> {
    let folder = || anyhow::Ok(Path::new(DATA).join(&machine.replica().context("this machine has no replica")?.name));
    let replica_program = || program("catalog-raft").map(Command::new);
    Ok(match step {
        RescueStep::Examine => {
            let found = rescue::examine(replica_program()?, &folder()?, &recovery::begin()?);
            recovery::clear()?;
            json!(found?)
        }
        RescueStep::LastArchived { group } => {
            let url = &machine.layout.archive.as_ref().context("the layout has no archive")?.url;
            json!(rescue::last_archived(url, bucket::load(machine.unpacked.path()), &group).await?)
        }
        RescueStep::WriteBackup { revision } => {
            let backup = recovery::begin()?;
            rescue::write_backup(replica_program()?, &folder()?, &backup, revision)?;
            json!(backup.metadata()?.len())
        }
        RescueStep::Start => {
            if let Some(installed) = &machine.before {
                units::start(installed, machine.host(), &[])?;
            }
            Value::Null
        }
        RescueStep::Reopen => {
            closed::reopen(&Layout::load(INSTALLED_LAYOUT)?).await?;
            Value::Null
        }
    })
}
