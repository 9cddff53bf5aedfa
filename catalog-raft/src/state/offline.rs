//! Applies entries for the recovery tools, which run without a group, and stops before an entry on which the rules
//! panic.

use std::io;

use futures::stream;
use openraft::{EntryPayload, storage::RaftStateMachine};
use server_kit::failed_entry::{FailedCommand, FailedEntry};

use super::{
    StateMachine, guard,
    lookup::{DiskLedger, Pending},
    read_applied, restore,
};
use crate::{
    disk::Db,
    raft::{Commands, Entry},
    threads,
};

/// Applies `entries`, and returns the first entry on which the rules panic, if any. `machine` then has the state before
/// that entry.
pub async fn apply_until_failure(
    machine: &mut StateMachine,
    mut entries: Vec<Entry>,
) -> io::Result<Option<FailedEntry>> {
    let Err(error) = apply(machine, entries.clone()).await else { return Ok(None) };
    let Some(mut failed) = guard::failed_entry(&error).cloned() else { return Err(error) };
    // The state in memory is half changed, but nothing of the failed batch has reached the disk. So reload the state,
    // and apply the entries before the failed entry again.
    let db = machine.state().db().clone();
    *machine = StateMachine::open(db.clone())?;
    let stored = machine.state().applied();
    entries.retain(|entry| (stored + 1..=failed.index).contains(&entry.log_id.index));
    let Some(failing) = entries.pop() else { return Err(error) };
    apply(machine, entries).await?;
    if failed.command.is_none() {
        failed.command = find_cause(&db, &failing)?;
    }
    Ok(Some(failed))
}

async fn apply(machine: &mut StateMachine, entries: Vec<Entry>) -> io::Result<()> {
    machine.apply(stream::iter(entries.into_iter().map(|entry| Ok((entry, None))))).await
}

/// Finds by bisection the command that makes `entry` panic, when the panic occurs outside any single command. `None` if
/// the entry also panics without commands.
fn find_cause(db: &Db, entry: &Entry) -> io::Result<Option<FailedCommand>> {
    let EntryPayload::Normal(batch) = &entry.payload else { return Ok(None) };
    let (level, whole) = batch.decode()?;
    let fails_with_first = |count: usize| {
        let mut catalog = restore(db, &read_applied(db)?, threads::parallelism())?;
        let part = Commands { commands: whole.commands[..count].to_vec(), ..whole.clone() };
        let ledger = DiskLedger { db, pending: &Pending::default() };
        match guard::apply(&mut catalog, entry.log_id.into(), level, &part, &ledger) {
            Ok(_) => Ok(false),
            Err(error) if guard::failed_entry(&error).is_some() => Ok(true),
            Err(error) => Err(error),
        }
    };
    if whole.commands.is_empty() || fails_with_first(0)? {
        return Ok(None);
    }
    let mut passing = 0;
    let mut failing = whole.commands.len();
    while failing - passing > 1 {
        let middle = passing.midpoint(failing);
        if fails_with_first(middle)? {
            failing = middle;
        } else {
            passing = middle;
        }
    }
    Ok(Some(guard::describe_command(passing, &whole.commands[passing])))
}
