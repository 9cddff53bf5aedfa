//! Shows the plan of a change of several items, has it confirmed, and records it for `catalogctl undo`. The record is
//! that of an import with the same effect.

use http_api::json::{ItemChange, ItemValues};
use import_plan::{
    Overview, item_requests,
    record::{Done, Event, Sent},
    step_to,
};
use item_files::{Plan, StoredItem};
use report_files::Prices;

use super::Tools;
use crate::{
    failure::Failure,
    import::{
        facts::Snapshot,
        record_file::{RecordFile, undo_command},
    },
    output::{many, note, warn},
    prompt,
};

pub struct ChangePlan<'a>(Plan<'a>);

impl<'a> ChangePlan<'a> {
    pub fn new(items: &'a [StoredItem], change: &ItemChange) -> Self {
        let ItemChange { title, topic, cost, per_customer, .. } = change.clone();
        let values =
            ItemValues { title, topic, cost, per_customer, ..ItemValues::default() }.with_profile(&change.profile());
        Self(Plan { steps: items.iter().filter_map(|item| step_to(item, &values)).collect(), ..Plan::default() })
    }

    pub async fn show(&self, tools: &mut Tools) {
        let Prices(currency) = tools.prices().await;
        let mut overview = Overview::default();
        overview.add(&self.0);
        overview.sentences(currency).into_iter().for_each(note);
    }

    /// Asks at a terminal, unless the user `has_consented`. The undo is saved before anything is sent. It needs no
    /// outcomes, because a value goes back only if it is the one that the change gave.
    pub async fn confirm(&self, tools: &mut Tools, has_consented: bool) -> Result<(), Failure> {
        if self.0.steps.is_empty() {
            return Ok(());
        }
        self.show(tools).await;
        let items = many(self.0.steps.len() as u64, "item");
        let saved = self.record(tools, &format!("change of {items}")).await;
        if let Err(why) = &saved {
            warn(format_args!("this change cannot be undone, because {why}"));
        }
        if !has_consented && let Err(failure) = prompt::confirm(format_args!("change {items}?")) {
            saved.iter().for_each(|record| _ = std::fs::remove_file(&record.path));
            return Err(failure);
        }
        saved.iter().for_each(|record| note(format_args!("to take this back, run {}", undo_command(&record.path))));
        Ok(())
    }

    async fn record(&self, tools: &Tools, name: &str) -> Result<RecordFile, String> {
        let store =
            Snapshot::take(&tools.store).await.map_err(|_| "the journal cannot be read, which needs the right read")?;
        let save = || {
            let mut record = RecordFile::create_in_state_folder("change", name, store.facts.position)?;
            for (part, request) in (0..).zip(item_requests(&self.0, false)) {
                record.append(Event::Sent(Sent {
                    part,
                    key: String::new(),
                    time_ms: 0,
                    request,
                    rows: 0,
                    left_out: Vec::new(),
                }))?;
                record.append(Event::Done(Done { part, ..Done::default() }))?;
            }
            record.sync().map(|()| record)
        };
        save().map_err(|error| format!("its record cannot be saved in your state folder: {error}"))
    }
}
