//! The store on several hosts: in network namespaces and in containers. Hosts are started as by an operator, cut off,
//! reconnected and created again. Nothing acknowledged is lost.
//!
//! Tests that need root or Docker are skipped with a message if there is none. Each run uses its own names for
//! namespaces, projects and images, and a guard removes them however the run ends.

mod containers;
mod dev_containers;
mod gone;
mod halted;
mod layouts;
mod ports;
mod project;
mod refused;
mod setup;
mod stages;
mod volumes;
mod zones;

use tests::{shop::Shop, trial::Report};

/// Fails the test after a violation.
fn must_be_kept(report: &Report) {
    let told: Vec<String> = report.violations.iter().map(ToString::to_string).collect();
    assert!(told.is_empty(), "promises were broken:\n{}", told.join("\n"));
    assert!(report.operations > 0, "nobody did anything");
}

/// Adds more stock than a test sells.
async fn stock_up(shop: &Shop<'_>) {
    for item in 1..=5 {
        shop.get(&format!("/update_q/{item}/100000")).await.expect(200);
    }
}
