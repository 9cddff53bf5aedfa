//! The messages of the warnings that are stored with an order and in the journal.

use catalog_model::v2::{JournalLine, OrderWarning, WarningKind};

use crate::{
    json::{Order, StockWarning},
    time::rfc3339,
};

impl Order {
    /// Adds the warnings of one response to those that are stored with the order.
    pub(crate) fn with_warnings(mut self, warnings: Vec<StockWarning>) -> Self {
        self.warnings.extend(warnings);
        self
    }
}

impl From<&OrderWarning> for StockWarning {
    fn from(warning: &OrderWarning) -> Self {
        Self {
            code: warning.kind.code().to_owned(),
            detail: detail(warning),
            item_number: Some(warning.item_number),
            quantity: Some(warning.quantity),
            time: Some(rfc3339(warning.time_ms)),
            line: warning.line.as_deref().map(Into::into),
            location: warning.location.as_deref().map(Into::into),
        }
    }
}

/// The warning of a journal line, if it has one. It has only a code and a message, because the journal's line and entry
/// show the item, the units and the time.
pub(crate) fn of_journal_line(line: &JournalLine) -> Option<StockWarning> {
    let mut warning = OrderWarning::new(line.warning?, line.item_number, line.quantity, 0);
    warning.line = line.line.clone();
    warning.location = line.locations.first().map(|(code, _)| code.clone());
    Some(StockWarning::new(warning.kind.code(), detail(&warning)))
}

fn detail(warning: &OrderWarning) -> String {
    let line = warning.line.as_ref().map(|id| format!("line {id:?}, ")).unwrap_or_default();
    let location = warning.location.as_ref().map(|code| format!(" at {code}")).unwrap_or_default();
    format!("{line}item {}{location}: {}", warning.item_number, cause_and_remedy(warning.kind, warning.quantity))
}

#[deny(clippy::wildcard_enum_match_arm)]
fn cause_and_remedy(kind: WarningKind, quantity: u64) -> String {
    let units = if quantity == 1 { "1 unit".to_owned() } else { format!("{quantity} units") };
    match kind {
        WarningKind::CountedSince => format!(
            "{units} went back into stock after a count had found a surplus, so the same goods may be on sale twice; \
             count the shelf again"
        ),
        WarningKind::UnitsKept => format!(
            "the newest version no longer accounts for {units}, which the store keeps out of stock; report the item \
             again, with returned if the goods are back, or with a lower shipped, such as 0, if they never left"
        ),
        WarningKind::OverShipped => format!(
            "the channel reports {units} more as shipped than as ordered, which the store has deducted from the \
             stock but not counted as sold; correct quantity or shipped in a new version"
        ),
        WarningKind::ShippedLowered => format!(
            "the channel has lowered shipped by {units}, which the store counts as on the shelf again; if the goods \
             did leave, report them as shipped in a new version"
        ),
        WarningKind::LocationChanged => format!(
            "the channel now says that {units} left from another location, so this one has that much more stock; \
             if the goods did leave from here, report this location in a new version, or count both shelves"
        ),
        WarningKind::ParcelUnclear => format!(
            "the store has freed {units}, assuming that its own shipment and the channel's are the same parcel; if \
             they are not, report the sum of both as shipped in a new version"
        ),
        WarningKind::BecameKit => format!(
            "the order has changed by {units}, but the item has become a kit since it was first reported, so the \
             stock of its parts has not followed; adjust that by hand"
        ),
        WarningKind::PartsChanged => format!(
            "{units} went into stock as a part of a kit that was taken back, but the kit's parts have been changed, so \
             it may have been sold with others; check what came back, and adjust the stock of the parts"
        ),
        _ => format!("the stock may be wrong by {units}; count the shelf"),
    }
}
