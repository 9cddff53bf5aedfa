//! Tracks which clients of the previous release are connected to this replica. The upgrade does not finish by itself
//! while there are any: their commands lack the hints that the new rules ask for.

use std::{
    collections::BTreeMap,
    sync::{Mutex, MutexGuard, PoisonError},
};

use catalog_model::levels::{Gate, OLDEST_LIVE_LEVEL};
use catalog_net::frame::Hello;

/// A client that passes this gate passes on every answer of a request, such as `"unshipped": false`.
const PASSES_ON_ANSWERS: Gate = Gate::since(12);
/// The most names that a replica reports, so that its report fits into a frame.
const MAX_NAMES: usize = 8;

/// The number of open connections of each old client, by name.
#[derive(Debug, Default)]
pub struct OldClients(Mutex<BTreeMap<String, usize>>);

/// Counts a connection until it is dropped.
#[derive(Debug)]
pub struct OldConnection<'a> {
    clients: &'a OldClients,
    name: &'a str,
}

impl OldClients {
    /// Counts the connection that began with `hello`, if its sender is of the previous release.
    pub fn enter<'a>(&'a self, hello: &'a Hello) -> Option<OldConnection<'a>> {
        let level = hello.program.as_ref().map_or(OLDEST_LIVE_LEVEL, |program| program.newest_level);
        if PASSES_ON_ANSWERS.is_open_at(level) {
            return None;
        }
        *self.lock().entry(hello.sender.clone()).or_default() += 1;
        Some(OldConnection { clients: self, name: &hello.sender })
    }

    /// The first `MAX_NAMES` names, sorted.
    pub fn names(&self) -> Vec<String> {
        self.lock().keys().take(MAX_NAMES).cloned().collect()
    }

    fn lock(&self) -> MutexGuard<'_, BTreeMap<String, usize>> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Drop for OldConnection<'_> {
    fn drop(&mut self) {
        let mut counts = self.clients.lock();
        match counts.get_mut(self.name) {
            Some(count) if *count > 1 => *count -= 1,
            _ => _ = counts.remove(self.name),
        }
    }
}

#[cfg(test)]
mod tests {
    use catalog_model::levels::NEWEST_LEVEL;
    use catalog_net::frame::{MAGIC, Purpose, ReplicaProgram, VERSION};

    use super::*;

    fn hello(sender: &str, level: Option<u8>) -> Hello {
        Hello {
            magic: MAGIC,
            version: VERSION,
            cluster: "shop".to_owned(),
            sender: sender.to_owned(),
            sender_replica: None,
            receiver: 1,
            purpose: Purpose::Client,
            program: level.map(|newest_level| ReplicaProgram { newest_level, ..ReplicaProgram::of_client() }),
        }
    }

    #[test]
    fn an_old_client_counts_until_its_last_connection_ends() {
        let clients = OldClients::default();
        let new = hello("order-1", Some(NEWEST_LEVEL));
        let old = hello("frontend-1", Some(OLDEST_LIVE_LEVEL));
        let without_level = hello("frontend-1", None);
        let _new = clients.enter(&new);
        let first = clients.enter(&old);
        assert_eq!(clients.names(), ["frontend-1"]);
        let second = clients.enter(&without_level);
        drop(first);
        assert_eq!(clients.names(), ["frontend-1"]);
        drop(second);
        assert!(clients.names().is_empty());
    }
}
