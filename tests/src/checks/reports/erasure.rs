//! An erased order has neither customer nor note, and every retry gets that order, otherwise unchanged.

use anyhow::{Context, ensure};
use catalog_model::Buyer;

use crate::history::reports::{OfficeHistory, Reports};

pub(super) fn check(history: &OfficeHistory, reports: &Reports) -> anyhow::Result<usize> {
    for erased in &history.erased {
        let id = erased.id;
        let stored = reports.orders.iter().find(|details| details.order.id.0 == id.as_u128());
        ensure!(
            stored.is_some_and(|order| order.erased && order.buyer == Buyer::default()),
            "order {id} is {stored:?}"
        );
        let mut expected = erased.placed.clone();
        expected
            .as_object_mut()
            .context("an order is an object")?
            .retain(|name, _| name != "customer" && name != "note");
        expected["erased"] = true.into();
        for retry in &erased.retries {
            // The shop may have turned on shipments since.
            let mut retry = retry.clone();
            let is_known =
                |name: &str| expected.get(name).is_some() || !["fulfilment", "shipped", "to_ship"].contains(&name);
            retry.as_object_mut().context("an order is an object")?.retain(|name, _| is_known(name));
            ensure!(retry == expected, "a retry got {retry} in place of {expected}");
        }
    }
    Ok(history.erased.iter().map(|erased| 1 + erased.retries.len()).sum())
}

#[cfg(test)]
mod tests {
    use super::super::testing::rejects;

    #[test]
    fn rejects_a_name_that_stays_and_a_retry_with_another_answer() {
        rejects("erasure", |_, reports| reports.orders[0].buyer.customer = Some("ada".into()));
        rejects("erasure", |history, _| history.erased[0].retries[0]["customer"] = "ada".into());
        rejects("erasure", |history, _| history.erased[0].retries[0]["revision"] = 9.into());
    }
}
