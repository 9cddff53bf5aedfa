//! `reopen`: lets a restored store take orders again, after showing what must have been repaired.

use http_api::json::{Shop, ShopChange};

use super::{Tools, body};
use crate::{failure::Failure, http::StoreRequest, key, output::note, prompt};

/// The steps of "After a restore" in `docs/operator/recovery.md`.
const CHECKLIST: &str = "\
The store is closed, because it was restored and has forgotten what happened after the backup. Before you reopen it:
  1. Enter the lost orders again, or their units are sold twice: resend the later payments, or use catalogctl buy --lost
     with each order's key. Have your connectors report the orders of channels again. If an order needs a lost item or
     delivery, add that first.
  2. Repeat later erasures, because the erased customers are back. Check the setting of erasure by age.
  3. Record later returns, refunds, cancellations and shipments (catalogctl ship --lost) again, or parcels are sent twice.
     Then count the shelves.
  4. Resume the webhooks, after repeating any later removal, change or rotation of a secret.
  5. Reset programs that follow the store: copies of changed items, and consumers of the journal.
  6. Check the tokens that the restore has listed.
The details are under \"After a restore\" in docs/operator/recovery.md.";

pub async fn reopen(tools: &mut Tools, has_consent: bool) -> Result<(), Failure> {
    let shop = tools.shop(true).await?;
    if shop.closed != Some(true) {
        return tools.out.json_or_line(&shop, "the store is open already");
    }
    note(CHECKLIST);
    prompt::require_consent(
        has_consent,
        "reopen the store? It cannot be closed again",
        "the store is still closed: work through this list, and then add --yes",
    )?;
    let change = body(&ShopChange { closed: Some(false), ..ShopChange::default() });
    let request = StoreRequest::patch("/v1/shop", change, &key::fresh());
    let shop: Shop = tools.write(&request).await.map_err(|error| tools.repeatable_failed(error))?.json()?;
    tools.out.json_or_line(&shop, "the store is open, and takes orders again")
}
