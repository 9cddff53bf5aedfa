//! `/v1/customers:erase`: finds a customer's holds and orders, and erases them by id. Or erases one order.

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
    openapi::{parameters, problems::*},
    problem::Problem,
    refusals::{absent_order, refusal},
    response::{Handled, Refused},
};

/// The most holds in one round, and the most orders.
const PAGE: u32 = (MAX_ERASED_IDS / 2) as u32;

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Edit, FRONTEND, routes!(erase)), Route::new(Access::Edit, FRONTEND, routes!(erase_order))]
}

/// Erases a customer from orders, holds and waiting lists
///
/// Removes `customer`, `note` and the titles of reported lines from up to 500 orders and 500 holds. Items and amounts
/// stay, and places that still wait end. Repeat the request while `more`
/// is true; it is always safe to retry. Replicas then rewrite their files, even if nothing was found.
#[utoipa::path(
    post, path = "/v1/customers:erase", operation_id = "eraseCustomer", tag = "orders",
    request_body(content = json::Erasure, example = json!({"customer": "c-1042"})),
    responses(
        (status = 200, description = "What this round erased.", body = Erased),
        (status = 409, description = UPGRADE_REQUIRED),
        (status = 503, description = INDEX_NOT_READY),
    ),
)]
async fn erase(mut call: Call) -> Handled {
    let customer = parse_customer(&call.json_body(MAX_BODY).await?)?;
    // Holds first: one that is bought between the two reads is then found twice rather than never.
    let (mut ids, more_holds) = find_holds(&call, &customer).await?;
    let (orders, more_orders) = find_orders(&call, &customer).await?;
    ids.extend(orders);
    ids.sort_unstable();
    ids.dedup();
    submit(&call, ids, more_holds || more_orders).await
}

/// Erases the customer and the note of one order, or of the hold with its id
///
/// This reaches a note, or the titles of reported lines, on an order without a `customer`. It is safe to retry.
#[utoipa::path(
    post, path = "/v1/orders/{id}/erase", operation_id = "eraseOrder", tag = "orders",
    params(parameters::OrderId),
    responses(
        (status = 200, description = "What was erased. Both numbers are 0 if there was nothing.", body = Erased),
        (status = 404, description = NO_SUCH_ORDER),
        (status = 409, description = UPGRADE_REQUIRED),
    ),
)]
async fn erase_order(mut call: Call) -> Handled {
    let id = call.id()?;
    check_no_body(&call.body().await?)?;
    // A mistyped id must not look like an erasure. The hold comes first, because it may be bought meanwhile.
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
        return Err(Problem::new(422, "invalid", format!("customer must be 1 to {MAX_BUYER_TEXT} characters long")));
    }
    Ok(customer)
}

/// The first page with any holds, and whether more may follow. Every round starts over, so it must get past empty pages.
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

/// As [`find_holds`], for orders.
async fn find_orders(call: &Call, customer: &str) -> Result<(Vec<OrderId>, bool), Refused> {
    let mut query = OrderQuery::new(None, PAGE, false);
    query.customer = Some(customer.to_owned());
    loop {
        match read_latest(call, ReadScope::Orders(query.clone())).await? {
            Data::Orders { orders, more: true, resume: Some(after) } if orders.is_empty() => query.after = Some(after),
            Data::Orders { orders, more, .. } => {
                return Ok((orders.iter().map(|found| found.order.id).collect(), more));
            }
            _ => return Err(Refused::unexpected_data()),
        }
    }
}

async fn read_latest(call: &Call, scope: ReadScope) -> Result<Data, Refused> {
    let options = ReadOptions { linearizable: true, min_revision: 0 };
    Ok(call.backend.read(scope, options, call.deadline()).await?.ready()?.data)
}
