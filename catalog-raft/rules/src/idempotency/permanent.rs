//! Stores for ever the first answers to writes that have moved stock or money under a client-chosen idempotency key.
//!
//! A retry of such a write would count twice however late it came, so the table has no age and no cap. The write also
//! has its record for a day ([`super::keys`]), which refuses the key for other kinds of commands. Those commands never
//! read this table, so it costs an order nothing.

use std::io;

use catalog_model::{
    KeyOrigin,
    v2::{Action, Command},
};

use super::keys::FirstAnswer;
use crate::{
    context::Context,
    entry_changes::EntryChanges,
    level::{Feature, Level},
    rows::{DedupRecord, PermanentKey, Table, id_key},
};

/// Whether the command's key is stored for ever if the command takes effect.
pub(super) fn applies_to(command: &Command, level: Level) -> bool {
    let would_count_twice = match &command.action {
        Action::Return(_)
        | Action::Refund(_)
        | Action::Ship(_)
        | Action::Reallocate(_)
        | Action::Transfer(_)
        | Action::CountStock(_) => true,
        Action::ChangeItem(patch) => patch.add_quantity.is_some(),
        Action::AddItem(item) => item.quantity > 0 || !item.elsewhere.is_empty(),
        _ => false,
    };
    would_count_twice && command.origin == KeyOrigin::Client && level.has(Feature::PermanentKeys)
}

pub(super) fn first_answer(context: &Context<'_>, command: &Command) -> io::Result<Option<FirstAnswer>> {
    if !applies_to(command, context.changes.level) {
        return Ok(None);
    }
    let row = context.changes.selling.read(Table::PermanentKeys, &id_key(command.id), context.ledger)?;
    Ok(row.map(|PermanentKey { version, fingerprint, outcome }| (version, fingerprint, outcome)))
}

/// Stores the record of the current command. [`first_answer`] must have found none.
pub(super) fn remember(changes: &mut EntryChanges, record: &DedupRecord) {
    let row = PermanentKey::new(changes.version, record.fingerprint, record.outcome.clone());
    changes.selling.change(Table::PermanentKeys, &id_key(record.id), None, Some(&row));
}
