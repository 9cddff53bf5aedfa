//! Counts refused requests by reason.

use order_link::REFUSALS;
use server_kit::metrics::Counter;

/// The codes that are counted besides those of orders and holds. All others count as the last.
const OWN: [&str; 16] = [
    "not-on-sale",
    "not-open",
    "already-waiting",
    "still-waiting",
    "not-served",
    "too-many-places",
    "discount-too-large",
    "too-many-rows",
    "no-such-line",
    "price-unclear",
    "refund-too-large",
    "item-is-kit",
    "request-blocked",
    "not-found",
    "bad-request",
    "other",
];
const COUNT: usize = REFUSALS.len() + OWN.len();

/// All reasons that are counted.
fn reasons() -> impl Iterator<Item = &'static str> {
    REFUSALS.into_iter().chain(OWN)
}

#[derive(Debug, Default)]
pub struct Refusals([Counter; COUNT]);

impl Refusals {
    /// Counts one by its code.
    pub fn count(&self, code: &str) {
        let reason = reasons().position(|reason| reason == code);
        self.0[reason.unwrap_or(COUNT - 1)].inc();
    }

    /// How many there were for each reason.
    pub fn all(&self) -> impl Iterator<Item = (&'static str, u64)> {
        reasons().zip(self.0.iter().map(Counter::get))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_unknown_code_counts_as_other() {
        let refusals = Refusals::default();
        ["unavailable", "teapot", "other"].iter().for_each(|code| refusals.count(code));
        let counted: Vec<_> = refusals.all().filter(|(_, count)| *count > 0).collect();
        assert_eq!(counted, [("unavailable", 1), ("other", 2)]);
    }
}
