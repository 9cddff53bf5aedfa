//! Applies one entry, and turns a panic in the rules into a description of that entry.
//!
//! The panic is caught only to describe it. The catalogue is half changed afterwards, and must be discarded. Nor may a
//! replica continue without the command: another replica, with a different build or without a memory fault, may have
//! applied it.

use std::{
    backtrace::{Backtrace, BacktraceStatus},
    cell::Cell,
    io,
    panic::{self, AssertUnwindSafe, PanicHookInfo},
};

use catalog_model::v2::{Action, Command};
use catalog_rules::{Applied, Catalogue, Ledger, Level, Progress, fingerprint_of};
use server_kit::failed_entry::{FailedCommand, FailedEntry, Stage};

use crate::{build_id::build_id, disk::codec::StoredLogId, raft::Commands};

/// The maximum length in characters of a reported panic message. The report must fit into the refusal of a handshake.
const MAX_MESSAGE: usize = 300;

thread_local! {
    static IS_IN_RULES: Cell<bool> = const { Cell::new(false) };
    /// The source location and the message of the last panic in the rules.
    static PANIC: Cell<Option<(String, String)>> = const { Cell::new(None) };
}

/// Installs a panic hook that records panics in the rules instead of passing them to the previous hook, which would log
/// the whole message and might abort.
pub fn describe_panics_in_rules() {
    let other_panics = panic::take_hook();
    panic::set_hook(Box::new(move |panic| {
        if !IS_IN_RULES.get() {
            return other_panics(panic);
        }
        let place = panic.location().map_or_else(String::new, ToString::to_string);
        PANIC.set(Some((place, message_of(panic))));
        let backtrace = Backtrace::capture();
        if backtrace.status() == BacktraceStatus::Captured {
            tracing::error!("the backtrace of a panic in the rules: {}", backtrace.to_string().replace('\n', " "));
        }
    }));
}

fn message_of(panic: &PanicHookInfo<'_>) -> String {
    let payload = panic.payload();
    let constant = payload.downcast_ref::<&str>().copied();
    let formatted = payload.downcast_ref::<String>().map(|text| before_quotation(text));
    constant.or(formatted).unwrap_or("no message").chars().take(MAX_MESSAGE).collect()
}

/// Cuts a panic message before its first quotation, which may contain a customer's name or note: `Debug` uses double
/// quotes, and a failed string slice uses backticks.
fn before_quotation(message: &str) -> &str {
    let start = message.split(['"', '`', '\n']).next().unwrap_or_default();
    start.trim_end_matches([' ', ':'])
}

/// Applies one entry to `catalog`, and catches a panic in the rules.
///
/// # Errors
/// An error from reading `ledger`, or after a panic an error from which [`failed_entry`] extracts the description.
pub(super) fn apply(
    catalog: &mut Catalogue,
    id: StoredLogId,
    level: Level,
    entry: &Commands,
    ledger: &dyn Ledger,
) -> io::Result<Applied> {
    let mut reached = Progress::BeforeCommands;
    let mut observe = |progress: Progress| {
        reached = progress;
        #[cfg(debug_assertions)]
        crate::planted_bug::trigger(progress, entry.time_ms, &entry.commands);
    };
    IS_IN_RULES.set(true);
    let result = panic::catch_unwind(AssertUnwindSafe(|| {
        catalog.idle(entry.idle_ms);
        if let Some(skipped_ms) = entry.skipped_ms {
            catalog.skip(skipped_ms);
        }
        catalog.apply_observed(id.index, entry.time_ms, level, &entry.commands, ledger, &mut observe)
    }));
    IS_IN_RULES.set(false);
    result.unwrap_or_else(|_| Err(io::Error::other(describe(id, entry, reached))))
}

/// The description of the failed entry, if `error` was caused by a panic in the rules.
pub(super) fn failed_entry(error: &io::Error) -> Option<&FailedEntry> {
    error.get_ref()?.downcast_ref()
}

fn describe(id: StoredLogId, entry: &Commands, reached: Progress) -> FailedEntry {
    let (place, message) = PANIC.take().unwrap_or_default();
    let (stage, command) = match reached {
        Progress::BeforeCommands => (Stage::BeforeCommands, None),
        Progress::Command(position) => (Stage::Command, Some(describe_command(position, &entry.commands[position]))),
        Progress::AfterCommands => (Stage::AfterCommands, None),
    };
    FailedEntry {
        term: id.term,
        index: id.index,
        time_ms: entry.time_ms,
        commands: entry.commands.len(),
        build: build_id().to_owned(),
        place,
        message,
        stage,
        command,
    }
}

pub(super) fn describe_command(position: usize, command: &Command) -> FailedCommand {
    let is_request = match &command.action {
        Action::LoadItems { .. } | Action::EraseAged(_) | Action::ReportWebhook(_) => false,
        Action::Open(opening) => !opening.if_due,
        _ => true,
    };
    FailedCommand {
        position,
        kind: format!("{:?}", command.action).chars().take_while(char::is_ascii_alphanumeric).collect(),
        id: command.id.to_string(),
        fingerprint: format!("{:016x}", fingerprint_of(&command.action)),
        is_request,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn no_quoted_text_is_reported() {
        let name = "Zoë";
        let of_slice = panic::catch_unwind(|| name[..std::hint::black_box(3)].len()).unwrap_err();
        let of_slice = of_slice.downcast_ref::<String>().unwrap();
        for message in [of_slice, &format!("a known customer: Buyer {{ customer: {name:?} }}")] {
            let reported = before_quotation(message);
            assert!(reported.len() > 10 && !reported.contains("Zo"), "{reported}");
        }
        assert_eq!(before_quotation("a touched item has a row"), "a touched item has a row");
    }
}
