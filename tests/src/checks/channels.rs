//! The promises about the orders of other channels, and about which order waits.

use super::{Findings, finding};
use crate::history::{channels::Market, reports::Reports};

mod true_record;
mod who_waits;

/// Runs the checks for which the merchant has recorded something.
pub fn judge(market: &Market, replicas: &[Reports]) -> Findings {
    let mut findings = Vec::new();
    if !market.deals.is_empty() {
        let each = replicas.iter().map(|reports| true_record::check(&market.deals, reports));
        findings.push(finding("true_record", each.sum()));
    }
    if !market.queues.is_empty() {
        findings.push(finding("who_waits", who_waits::check(&market.queues)));
    }
    findings
}
