//! Decides whether a command is new, and remembers the outcome of one that is.

use std::io;

use catalog_model::{
    KeyOrigin,
    v2::{Action, Answer, Command, Outcome},
};

use super::{body::Body, repeats};
use crate::{
    catalogue::Catalogue,
    commands,
    context::Context,
    entry_changes::EntryChanges,
    ledger::Ledger,
    level::Level,
    rows::{DedupRecord, Remembered},
};

impl Catalogue {
    /// Answers one command: with its first answer if it was executed before, with a refusal, or by executing it.
    pub(crate) fn answer(
        &mut self,
        changes: &mut EntryChanges,
        command: &Command,
        ledger: &dyn Ledger,
    ) -> io::Result<Answer> {
        let version = changes.version;
        let body = Body::of(&command.action);
        let (view, selling) = (&mut self.view, &mut self.selling);
        let mut context = Context { view, selling, changes, ledger };
        if let Some(outcome) = repeats::of_hold_or_void(&context, command, &body) {
            return Ok(Answer { version, outcome });
        }
        if let Some((first, record)) = self.window.get(command.id) {
            if !repeats::is_copy(&context, command, &body, record)? {
                return Ok(Answer { version, outcome: Outcome::KeyReused });
            }
            return repeats::answer(&context, command, *first, &record.outcome);
        }
        let expired = command.issued_at < self.window.horizon();
        // An order with an id that a front end made within the window cannot be older than the window, so the ledger need not be
        // read for it.
        if expired || command.origin == KeyOrigin::Client {
            if let Some(answer) = repeats::of_ledger(&context, command, &body)? {
                return Ok(answer);
            }
            if context.changes.level >= Level::Three
                && let Some((first, of, outcome)) = self.idempotency_keys.first_answer(command.id, ledger)?
            {
                if of != body.fingerprint() {
                    return Ok(Answer { version, outcome: Outcome::KeyReused });
                }
                return repeats::answer(&context, command, first, &outcome);
            }
        }
        if expired {
            return Ok(Answer { version, outcome: Outcome::Expired });
        }
        // A correct front end knows only committed revisions. A command from a later one could be executed twice: once its
        // record is forgotten, the command would still not be expired.
        if command.issued_at > version.revision {
            return Ok(Answer { version, outcome: Outcome::Invalid });
        }
        let outcome = commands::execute(&mut context, command, &body)?;
        self.remember(changes, command, &body, &outcome);
        Ok(Answer { version, outcome })
    }

    fn remember(&mut self, changes: &mut EntryChanges, command: &Command, body: &Body, outcome: &Outcome) {
        let outcome = match outcome {
            // The order has the hold's id, under which it is found.
            Outcome::Placed(_) if matches!(command.action, Action::BuyHold { .. }) => return,
            // There may be room when the client tries again.
            Outcome::TooManyHolds | Outcome::TooManyPlaces => return,
            Outcome::Placed(_) => Remembered::Placed,
            Outcome::Held(_) => Remembered::Held,
            Outcome::Returned(_) => Remembered::Returned,
            _ => outcome.into(),
        };
        let record = DedupRecord { id: command.id, fingerprint: body.fingerprint(), outcome };
        if record.outcome != Remembered::Placed {
            let lasts = changes.level >= Level::Three && command.origin == KeyOrigin::Client;
            let records = if lasts { &mut changes.idempotency_keys } else { &mut changes.others };
            records.push((changes.version.n, record.clone()));
        }
        let new = self.window.remember(changes.version, record);
        debug_assert!(new, "a remembered command is not executed");
    }
}
