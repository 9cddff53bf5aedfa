//! Reads of past stock, whose work can take more than one request.
//!
//! The replica keeps its sums of the later changes between the pages of a report. It works only while a request waits,
//! so a report that its reader abandons costs nothing more.

use std::{
    collections::HashMap,
    sync::{Arc, Mutex},
    time::Duration,
};

use catalog_model::{
    Revision,
    protocol::{CHUNK, MAX_REPORT_PAGE, Refusal},
    v2::{Data, PastStock, PastStockQuery},
};
use catalog_rules::reports::LaterChanges;
use tokio::time::{Instant, sleep};

use super::{NOT_POISONED, Reads, parts::unavailable};

/// How long a request works before it returns its progress. Less than the second after which its client would try the
/// next replica.
const WORK_TIME: Duration = Duration::from_millis(400);
/// The maximum number of reports whose sums are kept. Each needs about 100 bytes for every item that has changed.
const MAX_REPORTS: usize = 4;
/// After this long without a request, a report gives way to a new one.
const IDLE: Duration = Duration::from_secs(2);
/// After this long without a request, a report's sums are dropped.
const KEPT: Duration = Duration::from_secs(60);

type Sums = Arc<Mutex<LaterChanges>>;

/// The sums of the reports that are being read, by their time, each with the time of its last use. Cheap to clone.
#[derive(Debug, Clone, Default)]
pub(super) struct OpenReports(Arc<Mutex<HashMap<u64, (Sums, Instant)>>>);

impl OpenReports {
    /// Starts a task that drops abandoned reports, and ends with the last clone.
    pub fn start() -> Self {
        let reports = Self::default();
        let weak = Arc::downgrade(&reports.0);
        tokio::spawn(async move {
            loop {
                sleep(KEPT).await;
                let Some(reports) = weak.upgrade() else { return };
                reports.lock().expect(NOT_POISONED).retain(|_, (_, used)| used.elapsed() < KEPT);
            }
        });
        reports
    }

    /// A new report never displaces an active one, because then neither might ever finish.
    fn open(&self, time_ms: u64) -> Result<Sums, Refusal> {
        let mut reports = self.0.lock().expect(NOT_POISONED);
        if reports.len() >= MAX_REPORTS && !reports.contains_key(&time_ms) {
            let idle = reports.iter().filter(|(_, (_, used))| used.elapsed() >= IDLE);
            let oldest = *idle.min_by_key(|(_, (_, used))| *used).ok_or(Refusal::Overloaded)?.0;
            reports.remove(&oldest);
        }
        let new = || (Arc::new(Mutex::new(LaterChanges::new(time_ms))), Instant::now());
        let (sums, used) = reports.entry(time_ms).or_insert_with(new);
        *used = Instant::now();
        Ok(sums.clone())
    }

    fn close(&self, time_ms: u64) {
        self.0.lock().expect(NOT_POISONED).remove(&time_ms);
    }
}

impl Reads {
    /// Reads a page. A long one is joined from parts, because writes wait while the shelves of a part are copied.
    pub(super) async fn read_past_stock(
        &self,
        query: &PastStockQuery,
        deadline: Instant,
    ) -> Result<(Revision, Data), Refusal> {
        let until = deadline.min(Instant::now() + WORK_TIME);
        let limit = query.limit.min(MAX_REPORT_PAGE) as usize;
        let (mut revision, mut page) = self.read_part(query, until, deadline).await?;
        let mut rest = query.clone();
        while let Some(after) = page.next
            && page.shelves.len() + CHUNK <= limit
            && Instant::now() < until
        {
            rest.after = after;
            let part;
            (revision, part) = self.read_part(&rest, until, deadline).await?;
            page.shelves.extend(part.shelves);
            page.next = part.next;
        }
        Ok((revision, Data::PastStock(page)))
    }

    /// Reads up to [`CHUNK`] rows. The part is empty if the later changes have not all been read by `until`.
    async fn read_part(
        &self,
        query: &PastStockQuery,
        until: Instant,
        deadline: Instant,
    ) -> Result<(Revision, Box<PastStock>), Refusal> {
        loop {
            let sums = self.open_reports.open(query.time_ms)?;
            let present = self.state.present_shelves(query.after).map_err(unavailable)?;
            let state = self.state.clone();
            let step_query = query.clone();
            let step = move || state.past_stock(&step_query, &present, &mut sums.lock().expect(NOT_POISONED));
            let step = self.bulk.run(deadline, step).await?.map_err(unavailable)?;
            let Some((revision, Data::PastStock(part))) = step else { continue };
            if part.percent < 100 && Instant::now() < until {
                continue;
            }
            if part.next.is_none() {
                self.open_reports.close(query.time_ms);
            }
            return Ok((revision, part));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test(start_paused = true)]
    async fn only_idle_reports_give_way_and_abandoned_ones_are_dropped() {
        let reports = OpenReports::start();
        let first = reports.open(0).unwrap();
        (1..MAX_REPORTS as u64).for_each(|day| drop(reports.open(day).unwrap()));
        assert_eq!(reports.open(99).err(), Some(Refusal::Overloaded));

        sleep(IDLE).await;
        reports.open(0).unwrap();
        reports.open(99).unwrap();
        assert!(Arc::ptr_eq(&first, &reports.open(0).unwrap()));

        sleep(2 * KEPT).await;
        assert_eq!(Arc::strong_count(&first), 1);
    }
}
