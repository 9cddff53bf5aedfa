//! Erases personal data: from all holds and orders of a customer (`/v1/customers:erase`), or from a single order.

use catalog_model::{
    MAX_BUYER_TEXT, OrderId,
    v2::{Action, Data, Erasure, HoldFilter, HoldQuery, MAX_ERASED_IDS, OrderQuery, Outcome, ReadScope},
};
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::{
    backend::{ReadOptions, request::Call},
    body::{MAX_BODY, check_no_body, parse},
    json::{self, Erased},
    openapi::parameters,
    problem::Problem,
    refusals::{INVALID, absent_order, refusal},
    response::{Handled, Refused},
};

/// One erasure request handles at most this many holds, and at most this many orders.
const PAGE: u32 = (MAX_ERASED_IDS / 2) as u32;

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Edit, FRONTEND, routes!(erase)), Route::new(Access::Edit, FRONTEND, routes!(erase_order))]
}

/// Erases a customer from orders, holds and waiting lists
///
/// Removes `customer`, `note` and the titles of reported lines from up to 500 orders and 500 holds. Items and amounts
/// are kept, and the customer's waiting-list entries end. Repeat the request while `more` is true; retrying is always
/// safe. The replicas then rewrite their files, even if nothing was found.
#[utoipa::path(
    post, path = "/v1/customers:erase", operation_id = "eraseCustomer", tag = "orders",
    request_body(content = json::Erasure, example = json!({"customer": "c-1042"})),
    responses((status = 200, description = "What this request erased.", body = Erased)),
)]
async fn erase(mut call: Call) -> Handled {
    let customer = parse_customer(&call.json_body(MAX_BODY).await?)?;
    // Read the holds before the orders, so that a hold that is bought between the two reads is found twice, not missed.
    let (mut ids, more_holds) = find_holds(&call, &customer).await?;
    let (orders, more_orders) = find_orders(&call, &customer).await?;
    ids.extend(orders);
    ids.sort_unstable();
    ids.dedup();
    submit(&call, ids, more_holds || more_orders).await
}

/// Erases the customer and the note of one order or hold
///
/// Use this to erase the note, or the titles of reported lines, from an order that has no `customer`. Retrying is safe.
#[utoipa::path(
    post, path = "/v1/orders/{id}/erase", operation_id = "eraseOrder", tag = "orders",
    params(parameters::OrderId),
    responses(
        (status = 200, description = "What was erased. Both numbers are 0 if there was nothing.", body = Erased),
    ),
)]
async fn erase_order(mut call: Call) -> Handled {
    let id = call.id()?;
    check_no_body(&call.body().await?)?;
    // Return 404 for an unknown id, so that a typo does not look like a successful erasure. Read the hold first,
    // because the hold may become an order between the two reads.
    if matches!(read_latest(&call, ReadScope::Hold(id)).await?, Data::Hold(Err(_)))
        && let Data::Order(Err(absence)) = read_latest(&call, ReadScope::Order(id)).await?
    {
        return Err(absent_order(absence).into());
    }
    submit(&call, vec![id], false).await
}

async fn submit(call: &Call, ids: Vec<OrderId>, more: bool) -> Handled {
    call.write(Action::Erase(Erasure::new(ids)), None, |answer| {
        let Outcome::Erased { orders, holds } = answer.outcome else { return Err(refusal(&answer.outcome)) };
        Ok(ok(&Erased { orders, holds, more, revision: answer.version.revision }))
    })
    .await
}

fn parse_customer(body: &[u8]) -> Result<String, Problem> {
    let json::Erasure { customer } = parse("an erasure", MAX_BODY, body)?;
    if !(1..=MAX_BUYER_TEXT).contains(&customer.chars().count()) {
        return Err(INVALID.because(format!("customer must be 1 to {MAX_BUYER_TEXT} characters long")));
    }
    Ok(customer)
}

/// The ids in the first non-empty page of a customer's holds, and whether more may follow. Empty pages are skipped
/// here, because every erasure request starts again from the first page.
async fn find_holds(call: &Call, customer: &str) -> Result<(Vec<OrderId>, bool), Refused> {
    let mut query = HoldQuery::new(None, PAGE);
    query.customer = Some(customer.to_owned());
    query.state = HoldFilter::Any;
    loop {
        match read_latest(call, ReadScope::Holds(query.clone())).await? {
            Data::Holds { holds, more: true, resume: Some(after) } if holds.is_empty() => query.after = Some(after),
            Data::Holds { holds, more, .. } => return Ok((holds.iter().map(|found| found.hold.id).collect(), more)),
            _ => return Err(Refused::unexpected_data()),
        }
    }
}

/// The ids in the first non-empty page of a customer's orders, and whether more may follow.
async fn find_orders(call: &Call, customer: &str) -> Result<(Vec<OrderId>, bool), Refused> {
    let mut query = OrderQuery::new(None, PAGE, false);
    query.customer = Some(customer.to_owned());
    loop {
        match read_latest(call, ReadScope::Orders(query.clone())).await? {
            Data::Orders { orders, more: true, resume: Some(after) } if orders.is_empty() => query.after = Some(after),
            Data::Orders { orders, more, .. } => return Ok((orders.iter().map(|it| it.order.id).collect(), more)),
            _ => return Err(Refused::unexpected_data()),
        }
    }
}

async fn read_latest(call: &Call, scope: ReadScope) -> Result<Data, Refused> {
    let options = ReadOptions { linearizable: true, min_revision: 0 };
    Ok(call.backend.read(scope, options, call.deadline()).await?.ready()?.data)
}
