//! Finds the orders that are old enough for erasure by age, one page of the ledger at a time.
//!
//! The ledger has the orders in the sequence in which they were really placed, so the old orders are a prefix of it.
//! Their dates are only evidence of where that prefix ends, because a clock may have been wrong:
//!
//! - A date is ignored if it is in the future, before 2020, or before the date of an earlier old order. An order with
//!   such a date is erased together with the next order that is old.
//! - If old dates follow recent dates, either may be wrong. The old dates count only once they cover more than twice as
//!   many days. So a clock that was ahead delays the erasure of other orders by days, and not until its own date is
//!   old.

use std::io;

use catalog_model::{
    Order, Revision, Version,
    v2::{ErasurePreviewQuery, ErasureStep, ErasureSurvey},
};

use super::{Reports, scan::Span};
use crate::{
    erasure::has_personal_data,
    retention::DAY_MS,
    rows::{OrderExtras, Stage, Table},
};

/// 1 January 2020. Earlier order dates are ignored, because they come from a clock that was reset.
const EARLIEST_MS: u64 = 1_577_836_800_000;
/// How far order dates may go backwards and still count as correct, as happens when the leader changes.
const JITTER_MS: u64 = 60_000;
/// When order dates conflict, one day of recent dates outweighs this many days of old dates that follow.
const DOUBT_PER_DAY: u64 = 2;
/// The maximum number of order lines erased in one step, because the step blocks sales.
const LINES_PER_STEP: usize = 250;

/// What erasure by age does with an order once it is old.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Fate {
    Nothing,
    Wait,
    Erase { lines: usize },
}

/// Starts a survey: a paged scan of the ledger for the orders that are older than `days` at `now_ms`.
pub fn new_survey(days: u32, now_ms: u64) -> ErasureSurvey {
    ErasureSurvey::new(now_ms.saturating_sub(u64::from(days) * DAY_MS), now_ms)
}

impl Reports<'_> {
    /// The next erasure step for the leader to propose while [erasure is due](crate::Catalogue::is_erasure_due).
    pub fn next_erasure_step(self) -> io::Result<ErasureStep> {
        let retention = self.meta.retention.unwrap_or_default();
        let mut step = ErasureStep::new(retention.sequence);
        match retention.stage {
            Stage::Survey(survey) => step.survey = self.continue_survey(survey),
            Stage::Orders { after, last } => self.select_orders(after, last, &mut step),
            Stage::Idle | Stage::Holds { .. } => {}
        }
        self.finish(step)
    }

    pub(super) fn preview_erasure(&self, query: &ErasurePreviewQuery) -> ErasureSurvey {
        let first = new_survey(query.days, self.meta.clock.time_ms);
        self.continue_survey(query.resume.as_deref().copied().unwrap_or(first))
    }

    /// Scans the next page of orders for an erasure survey. The counters saturate, because `survey` may come from a
    /// client.
    fn continue_survey(&self, mut survey: ErasureSurvey) -> ErasureSurvey {
        let until = *survey.cursor.until.get_or_insert(self.revision);
        for (order, fate) in self.fates(survey.cursor.after, until) {
            survey.scanned = survey.scanned.saturating_add(1);
            let cursor = &mut survey.cursor;
            cursor.after = Some(order.version);
            match fate {
                Fate::Erase { .. } => cursor.orders = cursor.orders.saturating_add(1),
                Fate::Wait => cursor.waiting = cursor.waiting.saturating_add(1),
                Fate::Nothing => {}
            }
            if weigh_date(&mut survey, order.time_ms) {
                survey.cursor.last_old = Some(order.version);
                survey.orders = survey.cursor.orders;
                survey.waiting = survey.cursor.waiting;
            }
            if self.is_page_spent() {
                return survey;
            }
        }
        survey.is_complete = true;
        survey
    }

    fn select_orders(&self, after: Option<Version>, last: Version, step: &mut ErasureStep) {
        let mut all_lines = 0;
        for (order, fate) in self.fates(after, last.revision).take_while(|(order, _)| order.version <= last) {
            if let Fate::Erase { lines } = fate {
                step.orders.push((order.version, order.id));
                all_lines += lines.max(1);
            }
            if all_lines >= LINES_PER_STEP || self.is_page_spent() {
                step.resume = Some(order.version);
                return;
            }
        }
    }

    fn fates(&self, after: Option<Version>, until: Revision) -> impl Iterator<Item = (Order, Fate)> {
        let all = Span::of_revisions(0..until.saturating_add(1));
        let span = after.map_or(all, |after| all.after(after));
        let rows = span.join(self.orders(span), self.values::<OrderExtras>(Table::OrderExtras, span));
        rows.filter_map(|(_, order, extras)| {
            let order = order?;
            let fate = match extras.filter(has_personal_data) {
                None => Fate::Nothing,
                Some(extras) if extras.is_left_to_ship() => Fate::Wait,
                Some(extras) => {
                    Fate::Erase { lines: extras.report.map_or(order.lines.len(), |report| report.order.lines.len()) }
                }
            };
            Some((order, fate))
        })
    }
}

/// Updates `survey` with the date of the next order. Returns whether that order, and therefore every earlier order, is
/// old enough to erase.
fn weigh_date(survey: &mut ErasureSurvey, time_ms: u64) -> bool {
    let cursor = &mut survey.cursor;
    let earliest_ms = cursor.latest_old_ms.saturating_sub(JITTER_MS).max(EARLIEST_MS);
    if time_ms < earliest_ms || time_ms > survey.now_ms.saturating_add(DAY_MS) {
        return false;
    }
    let is_old = time_ms < survey.before_ms;
    let was_old = cursor.previous_ms < survey.before_ms;
    let is_new_evidence = is_old != was_old || time_ms / DAY_MS != cursor.previous_ms / DAY_MS;
    cursor.previous_ms = time_ms;
    if is_old {
        cursor.latest_old_ms = cursor.latest_old_ms.max(time_ms);
        cursor.doubt = cursor.doubt.saturating_sub(is_new_evidence.into());
    } else if is_new_evidence {
        // Start from at least 1, so that a tie between old and recent dates leaves the orders unerased.
        cursor.doubt = cursor.doubt.max(1).saturating_add(DOUBT_PER_DAY);
    }
    is_old && cursor.doubt == 0
}
