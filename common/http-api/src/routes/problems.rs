//! `/problems/{code}`: the `type` of each problem describes itself.

use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::{
    backend::request::Call,
    json::ProblemType,
    openapi::parameters::ProblemCode,
    refusals::Refusal,
    response::{Handled, Refused},
};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Public, FRONTEND, routes!(describe))]
}

/// Describes an error code
#[utoipa::path(
    get, path = "/problems/{code}", operation_id = "describeProblem", tag = "server",
    params(ProblemCode),
    responses((status = 200, description = "What the code means, and what to do next.", body = ProblemType)),
)]
async fn describe(call: Call) -> Handled {
    let refusal = call.path().strip_prefix("/problems/").and_then(Refusal::with_code).ok_or_else(Refused::not_found)?;
    let title = refusal.because("").title();
    let description = refusal.description();
    Ok(ok(&ProblemType { r#type: call.path().to_owned(), title, status: refusal.status, description }))
}
