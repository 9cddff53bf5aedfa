//! The code for serving the compatible routes (`/buy/1`, …) that front ends and order servers share.

use axum::{
    http::{Method, StatusCode},
    response::Response,
};
use catalog_model::v2::{Action, Outcome, stored::OrderForm};

use super::{Operation, command_action, error_body, methods_of, parse_get, parse_post, write_body};
use crate::{
    backend::request::Call,
    refusals::{BLOCKED, not_placed, refusal},
    response::{self, IDEMPOTENCY_KEY, Refused},
};

/// Parses a request to a compatible route, reading the body if the method is POST.
pub async fn operation_of(call: &mut Call) -> Result<Operation, Refused> {
    call.allow(methods_of(call.path()).ok_or_else(Refused::not_found)?)?;
    let operation = if call.method() == Method::POST {
        let body = call.body().await?;
        parse_post(call.path(), call.content_type(), &body)
    } else {
        parse_get(call.path())
    };
    Ok(operation.ok_or_else(Refused::not_found)??)
}

/// Submits an operation that writes, and builds the response.
pub async fn write(call: &Call, operation: &Operation) -> Result<Response, Refused> {
    let mut action = command_action(operation).ok_or_else(Refused::not_found)?.into();
    if let Action::ChangeItem(patch) = &mut action {
        patch.may_presume = patch.add_quantity.is_some();
    }
    let key = call.key()?;
    let decided = call.backend.write(action, &key, call.author(), call.deadline()).await;
    let placed = decided.map_err(|why| Refused::from(not_placed(&why, &key)).with(IDEMPOTENCY_KEY, &key.text))?;
    let (status, body) = match placed.answer.outcome.plain() {
        // `write_body` takes the stored encoding of an outcome, which has no variant for a refusal about a kit.
        outcome @ Outcome::BasketRefused(_) => (422, error_body(&refusal(outcome).detail)),
        outcome @ (Outcome::Closed(_) | Outcome::NotOwner(_)) => {
            let problem = refusal(outcome);
            (problem.status, error_body(&problem.detail))
        }
        Outcome::Blocked(_) => (422, error_body(BLOCKED)),
        _ => write_body(operation, &placed.answer.outcome.into_stored(OrderForm::Plain)),
    };
    let mut response = response::json(StatusCode::from_u16(status).unwrap_or(StatusCode::OK), body);
    response::from_state(&mut response, placed.answer.version.revision, call.backend.replica_name(placed.leader));
    response::put(&mut response, IDEMPOTENCY_KEY, &key.text);
    Ok(response)
}
