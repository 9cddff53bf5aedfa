//! Checks how a streamed import changes prices. For an import with a plan, the planning makes the same checks.

use std::collections::{HashMap, HashSet};

use item_files::{REVERTED_PRICES, Unreadable, WARNING, check_cost_currency, is_large_change};

use super::{check::Checked, journal, listing, plan, rows::Rows, source::Source};
use crate::{cli::Stock, failure::Failure, http::Store};

/// Fails if the file declares a different currency for its prices than the store uses.
pub async fn check_currency(store: &Store, source: &Source, checked: &Checked) -> Result<(), Failure> {
    let Some(code) = &checked.currency else { return Ok(()) };
    let warning = if plan::may_read(store, "/v1/shop").await? {
        let checked = check_cost_currency(code, plan::currency(store).await?);
        checked.map_err(|why| source.wrong(&Unreadable { line: 1, why }.into()))?
    } else {
        Some(format!("{WARNING}the file's currency was not checked: that needs a token with the right browse"))
    };
    source.tell(warning.as_slice());
    Ok(())
}

/// Returns the number of items whose price differs from the file's, or `None` if the token may not list items. Also
/// warns of very large price changes, of reverted prices, and of quantities that the import ignores.
pub async fn count_changes(store: &Store, source: &Source, stock: Stock) -> Result<Option<u64>, Failure> {
    if !plan::may_list(store).await? {
        source
            .tell(&[format!("{WARNING}prices may change; to see how many, use a token with the rights read and edit")]);
        return Ok(None);
    }
    let mut rows = Rows::new(source.again()?).map_err(|at| source.changed(&at))?;
    let rows = std::iter::from_fn(|| rows.read()?.ok()?.row.ok());
    let rows: HashMap<_, _> = rows.map(|row| (row.item_number, (row.cost, row.quantity))).collect();
    let revision = plan::newest_revision(store).await.map_err(|error| store.failed(error, None))?;
    let mut large = Vec::new();
    let mut changed = Vec::new();
    let mut ignored = Vec::new();
    listing::each_page(store, revision, |items| {
        for item in items {
            let Some(&(cost, on_hand)) = rows.get(&item.item_number) else { continue };
            changed.extend((cost != item.cost).then_some((item.item_number, cost)));
            large.extend(is_large_change(item.cost, cost).then_some(item.item_number));
            let stored = if item.parts.is_empty() { item.quantity + item.held.unwrap_or(0) } else { 0 };
            ignored.extend((on_hand != stored && stock == Stock::Keep).then_some(item.item_number));
        }
        Ok(())
    })
    .await?;
    let former = if changed.is_empty() { HashSet::new() } else { journal::former_prices(store, revision).await? };
    let reverted = changed.iter().filter(|price| former.contains(price)).map(|(item_number, _)| *item_number).collect();
    for (numbers, what) in [
        (reverted, REVERTED_PRICES),
        (large, "prices that change by a factor of 5 or more (cost is in minor units)"),
        (ignored, "existing items that keep their stock, although the file has another quantity"),
    ] {
        if let Some(first) = numbers.first() {
            source.tell(&[format!("{WARNING}{what}: {} (first is item {first})", numbers.len())]);
        }
    }
    Ok(Some(changed.len() as u64))
}
