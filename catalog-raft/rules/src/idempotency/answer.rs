//! Detects duplicate commands, and records the outcome of each new command.

use std::io;

use catalog_model::{
    KeyOrigin,
    v2::{Answer, Closed, Command, Notes, Outcome},
};

use super::{body::Body, permanent, repeats};
use crate::{
    catalogue::Catalogue,
    closed, commands,
    context::Context,
    entry_changes::EntryChanges,
    ledger::Ledger,
    level::Feature,
    notes::{note_further_faults, sku_of_refusal},
    owners,
    rows::{DedupRecord, Remembered},
};

/// The refusals that depend on the sender or on the moment. They are not remembered, so the command's id stays unused.
fn refusal_without_record(context: &Context<'_>, command: &Command, is_repeat: bool) -> io::Result<Option<Outcome>> {
    if let Some(refusal) = owners::check_named(context, command)? {
        return Ok(Some(refusal));
    }
    if is_repeat {
        return owners::check_key(context, command);
    }
    Ok(closed::refuses(context, command)?.then(|| Outcome::Closed(Closed::new())))
}

impl Catalogue {
    /// Answers one command. A duplicate gets its first answer, a reused or expired id gets a refusal, and a new command
    /// is executed.
    pub(crate) fn answer(
        &mut self,
        changes: &mut EntryChanges,
        command: &Command,
        ledger: &dyn Ledger,
    ) -> io::Result<(Answer, Notes)> {
        let version = changes.version;
        let body = Body::of(&command.action);
        let without_execution = self.answer_without_execution(changes, command, &body, ledger)?;
        let mut context = Context { view: &mut self.view, selling: &mut self.selling, changes, ledger };
        if let Some(outcome) = refusal_without_record(&context, command, without_execution.is_some())? {
            return Ok((Answer { version, outcome }, Notes::default()));
        }
        if let Some(mut answer) = without_execution {
            let mut notes = answer.outcome.take_notes();
            owners::hide_buyer(&context, command, &mut answer.outcome)?;
            notes.sku = sku_of_refusal(&context, &answer.outcome);
            notes.replayed = !matches!(
                answer.outcome,
                Outcome::KeyReused | Outcome::Cancelled | Outcome::Expired | Outcome::Invalid
            );
            return Ok((answer, notes));
        }
        let mut outcome = commands::execute(&mut context, command, &body)?;
        owners::hide_buyer(&context, command, &mut outcome)?;
        let mut notes = std::mem::take(&mut context.changes.noted);
        note_further_faults(&context, &command.action, &outcome, &mut notes);
        let sku = sku_of_refusal(&context, &outcome);
        let storing = if notes.committed.is_empty() { Feature::StoredNotes } else { Feature::StoredCommittedNotes };
        if notes != Notes::default() && changes.level.has(storing) {
            // Store the notes with the outcome. A retry could not recompute them, because the stock may have changed by
            // then.
            let mut annotated = outcome.clone();
            annotated.annotate(notes.clone());
            self.remember(changes, command, &body, &annotated);
        } else {
            self.remember(changes, command, &body, &outcome);
        }
        notes.sku = sku;
        // Buying a hold needs no idempotency key, so a repeat is recognised by the order having an older version.
        notes.replayed = matches!(&outcome, Outcome::Placed(details) if details.order.version != version);
        Ok((Answer { version, outcome }, notes))
    }

    /// The answer to a command that must not be executed, such as a duplicate or an expired command. `None` for a new
    /// command.
    fn answer_without_execution(
        &mut self,
        changes: &mut EntryChanges,
        command: &Command,
        body: &Body,
        ledger: &dyn Ledger,
    ) -> io::Result<Option<Answer>> {
        let version = changes.version;
        let context = Context { view: &mut self.view, selling: &mut self.selling, changes, ledger };
        if let Some(outcome) = repeats::of_hold_or_void(&context, command, body) {
            return Ok(Some(Answer { version, outcome }));
        }
        if let Some((first, record)) = self.window.get(command.id) {
            if !repeats::is_copy(&context, command, body, record)? {
                return Ok(Some(Answer { version, outcome: Outcome::KeyReused }));
            }
            return repeats::answer(&context, command, *first, &record.outcome).map(Some);
        }
        let expired = command.issued_at < self.window.horizon();
        // Read the ledger only for old commands and client-chosen ids. If a front end generated the id within the
        // deduplication window, any order with that id is still in the window.
        if expired || command.origin == KeyOrigin::Client {
            if let Some(answer) = repeats::of_ledger(&context, command, body)? {
                return Ok(Some(answer));
            }
            let mut stored = permanent::first_answer(&context, command)?;
            if stored.is_none() && context.has(Feature::DayLongKeys) {
                stored = self.idempotency_keys.first_answer(command.id, ledger)?;
            }
            if let Some((first, of, outcome)) = stored {
                if of != body.fingerprint() {
                    return Ok(Some(Answer { version, outcome: Outcome::KeyReused }));
                }
                return repeats::answer(&context, command, first, &outcome).map(Some);
            }
        }
        if expired {
            return Ok(Some(Answer { version, outcome: Outcome::Expired }));
        }
        // Refuse a command issued at a future revision, which a correct front end never sends. Such a command could be
        // executed twice, because it would still not be expired when its deduplication record is dropped.
        if command.issued_at > version.revision {
            return Ok(Some(Answer { version, outcome: Outcome::Invalid }));
        }
        Ok(None)
    }

    fn remember(&mut self, changes: &mut EntryChanges, command: &Command, body: &Body, outcome: &Outcome) {
        // A lost order may have to wait for a lost delivery, and must keep the key under which a checkout resends it.
        if command.lost && self.selling.is_closed && !outcome.plain().took_effect() {
            return;
        }
        let is_permanent = permanent::applies_to(command, changes.level) && outcome.plain().took_effect();
        let outcome = match outcome {
            // Buying a hold needs no deduplication record: a retry finds the order under the hold's id.
            Outcome::Placed(_) if !command.action.takes_units() => return,
            // Do not record these refusals, because there may be room when the client retries.
            Outcome::TooManyHolds | Outcome::TooManyPlaces => return,
            Outcome::Placed(_) => Remembered::Placed,
            Outcome::Held(_) => Remembered::Held,
            Outcome::Returned(_) | Outcome::Refunded(_) | Outcome::Shipped(_) | Outcome::Reported(_) => {
                Remembered::Returned
            }
            Outcome::Annotated(annotated)
                if changes.level.has(Feature::NotesWithoutOrder)
                    && matches!(annotated.outcome, Outcome::Returned(_) | Outcome::Shipped(_)) =>
            {
                Remembered::ReturnedWith(Box::new(annotated.notes.clone()))
            }
            _ => outcome.into(),
        };
        let record = DedupRecord { id: command.id, fingerprint: body.fingerprint(), outcome };
        if is_permanent {
            permanent::remember(changes, &record);
        }
        if record.outcome != Remembered::Placed {
            let lasts = changes.level.has(Feature::DayLongKeys) && command.origin == KeyOrigin::Client;
            let records = if lasts { &mut changes.idempotency_keys } else { &mut changes.others };
            records.push((changes.version.n, record.clone()));
        }
        let new = self.window.remember(changes.version, record);
        debug_assert!(new, "a remembered command is not executed");
    }
}
