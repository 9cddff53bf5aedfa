//! Verifies a whole snapshot or backup file, and summarizes its contents.

use std::{
    collections::{BTreeMap, BTreeSet},
    io::{self, Read},
    time::{Duration, UNIX_EPOCH},
};

use catalog_model::{
    NodeId, Revision,
    v2::{Shop, TokenHash, Webhook},
};
use catalog_rules::{
    reconcile::{Reconciler, Reconciliation, Spill},
    rows::{Meta, StoredWebhook, Table, read_value},
};

use crate::{Header, History, Reader};

type LogId = (u64, u64);
/// The Raft membership in a file's header: the sets of voters, and each member's name, address and disk id.
type Members = (Vec<BTreeSet<NodeId>>, BTreeMap<NodeId, (String, String, u128)>);

/// The last time that RFC 3339 can express: the end of the year 9999.
const LAST_TIME_MS: u64 = 253_402_300_799_999;

#[derive(Debug, Clone, PartialEq, Eq)]
pub struct Contents {
    /// The file contains all writes up to this revision.
    pub revision: Revision,
    pub orders: u64,
    /// The time of the last write, in RFC 3339. `None` for the oldest file formats, which record no time.
    pub last_write: Option<String>,
    /// The peer address of each replica, by replica name. These addresses identify the cluster, because the file does
    /// not contain the cluster's name.
    pub replicas: BTreeMap<String, String>,
    /// The history that the file belongs to. A history begins when a store is founded or restored.
    pub history: History,
}

impl Contents {
    /// A human-readable description of when the data was last written, and in which cluster.
    pub fn origin(&self) -> String {
        let replicas: Vec<_> = self.replicas.iter().map(|(name, address)| format!("{name} at {address}")).collect();
        let time = self.last_write.as_deref().unwrap_or("an unknown time");
        format!("last write at {time}, in the cluster of {}", replicas.join(", "))
    }
}

/// Reads a whole snapshot or backup, verifies its checksums and hashes, and returns a summary.
pub fn check(file: impl Read) -> io::Result<Contents> {
    check_for_restore(file).map(|checked| checked.contents)
}

/// Verifies a file as [`check`] does, and in the same pass reconciles its stock, orders and journal with each other.
/// Discrepancies are returned in the [`Reconciliation`], not as an error.
pub fn check_and_reconcile(file: &mut dyn Read, spill: Box<dyn Spill>) -> io::Result<(Contents, Reconciliation)> {
    let (reader, header) = open(file)?;
    let mut reconciler = Reconciler::new(&header.state, spill);
    let checked = check_rows(reader, header, |table, key, value| reconciler.row(table, key, value))?;
    Ok((checked.contents, reconciler.finish()))
}

/// The summary of a verified backup, with the details that an operator must know before restoring it.
#[derive(Debug)]
pub struct Checked {
    pub contents: Contents,
    /// The webhooks, which a restore pauses.
    pub webhooks: Vec<Webhook>,
    pub removed_tokens: Vec<TokenHash>,
    pub erase_after_days: Option<u32>,
}

/// Verifies a file as [`check`] does, and also collects the details that matter for a restore.
pub fn check_for_restore(file: impl Read) -> io::Result<Checked> {
    let (reader, header) = open(file)?;
    check_rows(reader, header, |_, _, _| {})
}

fn open<R: Read>(file: R) -> io::Result<(Reader<R>, Header<LogId, Members>)> {
    let reader = Reader::new(file)?;
    let header = Header::decode(reader.header())?;
    Ok((reader, header))
}

fn check_rows(
    mut reader: Reader<impl Read>,
    header: Header<LogId, Members>,
    mut inspect: impl FnMut(Table, &[u8], &[u8]),
) -> io::Result<Checked> {
    let mut removed_tokens = Vec::new();
    let mut erase_after_days = None;
    let mut webhooks = Vec::new();
    reader.verify_with(header.state.hashes, |table, key, value| {
        inspect(table, key, value);
        if table == Table::Webhooks {
            webhooks.push(read_value::<StoredWebhook>(value)?.webhook);
        } else if table == Table::Shop {
            erase_after_days = read_value::<Shop>(value)?.erase_after_days;
        } else if table == Table::RemovedTokens {
            removed_tokens.extend(TokenHash::try_from(key).ok());
        }
        Ok(())
    })?;
    Ok(Checked { contents: contents(header), webhooks, removed_tokens, erase_after_days })
}

/// Reads only the header of a snapshot or backup, and returns its summary. The rest of the file is not verified.
pub fn peek(file: impl Read) -> io::Result<Contents> {
    Ok(contents(Header::decode(Reader::new(file)?.header())?))
}

/// The revision of a snapshot or backup, and the counts and hashes in its header.
pub fn peek_state(file: impl Read) -> io::Result<(Revision, Meta)> {
    let header: Header<LogId, Members> = Header::decode(Reader::new(file)?.header())?;
    Ok((header.last_log_id.map_or(0, |(_, index)| index), header.state))
}

fn contents(header: Header<LogId, Members>) -> Contents {
    let time_ms = header.state.clock.time_ms.max(header.state.idempotency_keys.time_ms);
    let time = (1..=LAST_TIME_MS).contains(&time_ms).then(|| UNIX_EPOCH + Duration::from_millis(time_ms));
    Contents {
        history: History::new(header.state.group, header.membership.1.values().map(|(.., disk)| *disk)),
        revision: header.last_log_id.map_or(0, |(_, index)| index),
        orders: header.state.orders,
        last_write: time.map(plain_text::utc::seconds),
        replicas: header.membership.1.into_values().map(|(name, address, _)| (name, address)).collect(),
    }
}
