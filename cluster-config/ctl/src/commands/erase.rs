//! `erase-customer` and `erase-order`.

use http_api::json::{Erased, Erasure};
use server_kit::table::table;

use super::{Tools, body};
use crate::{
    failure::Failure,
    http::{RequestError, StoreRequest},
    key,
    output::{note, spinner},
};

const COPIES: &str = "replicas start to rewrite their files within 10 minutes; existing backups keep the customer";

/// Erases a customer's personal data. Repeats the request until it finds nothing more, so that orders and holds created
/// in the meantime are erased too.
///
/// # Errors
/// Fails if a request is refused or gets no response. The command is always safe to run again.
pub async fn erase_customer(tools: &mut Tools, customer: String) -> Result<(), Failure> {
    let erasure = body(&Erasure { customer });
    let progress = spinner("orders and holds erased");
    let mut total = Erased::default();
    let mut may_be_more = false;
    loop {
        let request = StoreRequest::post("/v1/customers:erase", erasure.clone(), &key::fresh());
        let round: Erased = match tools.store.send(&request).await {
            Ok(answer) => {
                // If an attempt's response was lost, the retry does not count what that attempt erased, so the totals
                // may be too low.
                may_be_more |= answer.doubt;
                answer.json()?
            }
            Err(error) if total.revision == 0 => return Err(tools.repeatable_failed(error)),
            Err(error) => return Err(interrupted(&total, error)),
        };
        progress.inc(round.orders + round.holds);
        total = Erased { orders: total.orders + round.orders, holds: total.holds + round.holds, ..round };
        if round.orders + round.holds == 0 && !round.more {
            break;
        }
    }
    progress.finish_and_clear();
    if may_be_more {
        note("the customer is erased, but a response was lost, so the counts may be too low");
    }
    if tools.out.is_json() {
        return tools.out.json(&total);
    }
    let row = [total.orders, total.holds, total.revision].map(|number| number.to_string());
    tools.out.line(table(["ORDERS", "HOLDS", "REVISION"], &[row]))?;
    if total.orders + total.holds == 0 && !may_be_more {
        tools.out.line("no order or hold has this customer: it was erased before, or is spelled differently")?;
    }
    tools.out.line(COPIES)
}

pub async fn erase_order(tools: &mut Tools, order: &str) -> Result<(), Failure> {
    let request = StoreRequest::post(key::path("/v1/orders", order) + "/erase", Vec::new(), &key::fresh());
    let erased: Erased = tools.write(&request).await.map_err(|error| tools.repeatable_failed(error))?.json()?;
    tools.out.json_or_line(&erased, format_args!("{} has no customer and no note now\n{COPIES}", key::order_id(order)))
}

/// Returns the failure of an erasure that stopped part of the way. Its exit status must not mean "nothing was done".
fn interrupted(Erased { orders, holds, .. }: &Erased, error: RequestError) -> Failure {
    let why = error.into_detail_with("run it again to finish");
    Failure::unknown(format_args!("the erasure stopped after {orders} orders and {holds} holds: {why}"))
}
