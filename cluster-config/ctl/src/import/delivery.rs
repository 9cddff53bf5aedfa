//! `import --stock add`: adds the units of a delivery. It needs no progress file, because the store's journal records
//! which rows were added.

use http_api::json::{Counted, Location, PreviewRequest};
use import_plan::{delivery_requests, words};
use item_files::Plan;
use serde::Serialize;

use super::{refusals, source::Source};
use crate::{
    commands::warehouse,
    failure::Failure,
    http::{RequestError, Store, StoreRequest},
    output::{self, Output},
    warnings,
};

/// A delivery of stock, converted into requests that are ready to be sent.
#[derive(Debug)]
pub struct Delivery {
    new_locations: Vec<Location>,
    requests: Vec<PreviewRequest>,
    summary: Summary,
}

#[derive(Debug, Serialize)]
struct Summary {
    delivery: String,
    units: u128,
    updated: u64,
    /// The number of items that are skipped because an earlier run already added their units.
    kept: u64,
    revision: u64,
}

impl Delivery {
    /// Prepares the requests for the delivery called `name`. `revision` is the store's revision when the file was
    /// compared with it.
    pub fn new(plan: &Plan<'_>, name: String, new_locations: Vec<Location>, revision: u64) -> Self {
        let requests = delivery_requests(&plan.receipts, &name);
        let [_, updated, kept] = words::sums(plan);
        let units = plan.receipts.iter().map(|receipt| u128::from(receipt.units)).sum();
        Self { new_locations, requests, summary: Summary { delivery: name, units, updated, kept, revision } }
    }

    pub async fn send(mut self, store: &Store, out: &mut Output, source: &Source) -> Result<(), Failure> {
        source.print_notes();
        warehouse::add_all(store, &self.new_locations).await?;
        let rows = self.requests.iter().map(|request| request.lines.len() as u64).sum();
        let bar = output::bar(rows, "adding");
        for PreviewRequest { path, body, key, lines, .. } in self.requests {
            let key = key.expect("each request of a delivery has one");
            let request = StoreRequest::post(path, body.get().to_owned(), &key);
            let answer = store.send(&request).await.map_err(|error| {
                let done = bar.position();
                bar.finish_and_clear();
                let explanation = match &error {
                    RequestError::Refused { problem, .. } => refusals::explain(problem),
                    _ => None,
                };
                explanation.map_or_else(|| store.failed(error, None), Failure::refused).and(format_args!(
                    "; {done} of {rows} rows are in: run the same command again to continue; no row is added twice"
                ))
            })?;
            bar.suspend(|| warnings::print(&answer));
            self.summary.revision = answer.json::<Counted>()?.revision;
            bar.inc(lines.len() as u64);
        }
        bar.finish_and_clear();
        if out.is_json() {
            return out.json(&self.summary);
        }
        let Summary { delivery, units, updated, revision, .. } = self.summary;
        let plural = |is_one| if is_one { "" } else { "s" };
        out.line(format_args!(
            "{}: the delivery {} has added {units} unit{} to {updated} item{} (revision {revision})",
            source.name,
            words::quoted(&delivery),
            plural(units == 1),
            plural(updated == 1)
        ))
    }
}
