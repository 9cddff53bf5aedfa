//! `/v1/access`: reports the rights of the request's sender.

use axum::{Extension, response::Response};
use utoipa_axum::routes;

use super::{Access, FRONTEND, Route, submit::ok};
use crate::json::{Permissions, RIGHTS};

pub(super) fn routes() -> Vec<Route> {
    vec![Route::new(Access::Public, FRONTEND, routes!(get))]
}

/// Shows the name and the rights of the request's token
#[utoipa::path(
    get, path = "/v1/access", operation_id = "getAccess", tag = "server",
    responses((status = 200, description = "The sender's name and rights.", body = Permissions)),
)]
async fn get(checked: Option<Extension<Permissions>>) -> Response {
    // If the store uses tokens, the authentication layer adds `Permissions` to the request.
    match checked {
        Some(Extension(permissions)) => ok(&permissions),
        None => ok(&Permissions { tokens_required: false, name: None, rights: RIGHTS.map(String::from).into() }),
    }
}
