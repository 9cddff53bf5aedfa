//! A bug that tests plant in the rules. Only builds with debug assertions have this module, so no released program
//! does.
//!
//! | `CATALOG_TEST_PLANTED_BUG` | the rules panic |
//! |---|---|
//! | `order:NAME` | in an order of the customer NAME |
//! | `after:NAME` | after the commands of an entry that has such an order |
//! | `once:NAME:FILE` | in such an order, if FILE can be removed |
//! | `time:MS` | before the commands of every entry from this time on |

use std::sync::LazyLock;

use catalog_model::v2::{Action, Command};
use catalog_rules::Progress;

static PLANTED: LazyLock<String> = LazyLock::new(|| std::env::var("CATALOG_TEST_PLANTED_BUG").unwrap_or_default());

/// The description of the planted bug, or an empty string. It is part of the build id, so a program with a planted bug
/// counts as a different build.
pub fn description() -> &'static str {
    &PLANTED
}

pub fn trigger(progress: Progress, time_ms: u64, commands: &[Command]) {
    if PLANTED.is_empty() {
        return;
    }
    let parts: Vec<&str> = PLANTED.splitn(3, ':').collect();
    let is_triggered = match (&parts[..], progress) {
        (["order", customer], Progress::Command(at)) => is_order_of(&commands[at], customer),
        (["after", customer], Progress::AfterCommands) => commands.iter().any(|command| is_order_of(command, customer)),
        (["once", customer, file], Progress::Command(at)) => {
            is_order_of(&commands[at], customer) && std::fs::remove_file(file).is_ok()
        }
        (["time", from_ms], Progress::BeforeCommands) => from_ms.parse().is_ok_and(|from_ms: u64| time_ms >= from_ms),
        _ => false,
    };
    // The message quotes the customer's name, so that tests can check that the name stays out of the log.
    assert!(!is_triggered, "a planted bug: {:?}", *PLANTED);
}

fn is_order_of(command: &Command, customer: &str) -> bool {
    matches!(&command.action, Action::Buy(purchase) if purchase.buyer.customer.as_deref() == Some(customer))
}
