//! `POST /v1/test/clock` at the replica of a dev store. The front end forwards that route here.

use std::sync::Arc;

use axum::{
    Extension, Json,
    extract::{Request, State},
    response::IntoResponse,
};
use http_api::{
    backend::{Backend, request::Call},
    dev_store::Advance,
    response::Handled,
};

use crate::group::test_clock::TestClock;

pub(super) async fn advance(
    State(clock): State<Arc<TestClock>>,
    Extension(backend): Extension<Arc<dyn Backend>>,
    request: Request,
) -> Handled {
    let mut call = Call::new(backend, request);
    let key = call.key()?;
    let advance = Advance::parse(&call.body().await?)?;
    // Run in a separate task, so that a client that disconnects does not stop the clock halfway.
    let advancing = tokio::spawn(async move { clock.advance(&key, advance).await });
    Ok(Json(advancing.await.expect("a panic ends the replica")?).into_response())
}
