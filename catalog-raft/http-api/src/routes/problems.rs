//! `/problems/{code}`: the `type` of each problem describes itself.

use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::{
    backend::request::Call,
    json::ProblemType,
    openapi::parameters::ProblemCode,
    problem::Problem,
    problem_types::PROBLEM_TYPES,
    response::{Handled, Refused},
};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Public, FRONTEND, routes!(describe))]
}

/// Says what a type of problem means
#[utoipa::path(
    get, path = "/problems/{code}", operation_id = "describeProblem", tag = "server",
    params(ProblemCode),
    responses(
        (status = 200, description = "The description.", body = ProblemType),
        (status = 404, description = "`not-found`: this version has no such type."),
    ),
)]
async fn describe(call: Call) -> Handled {
    let found = PROBLEM_TYPES.iter().find(|(code, ..)| call.path().strip_prefix("/problems/") == Some(code));
    let &(code, status, description) = found.ok_or_else(Refused::not_found)?;
    let title = Problem::new(status, code, "").title();
    Ok(ok(&ProblemType { r#type: call.path().to_owned(), title, status, description: description.to_owned() }))
}
