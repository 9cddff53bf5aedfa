//! Ends an event stream when the token or certificate that opened it is revoked, changed or expired. The client then
//! reconnects, and its rights are checked again.

use futures::{FutureExt, future::BoxFuture};
use hyper::HeaderMap;

use super::{
    Gate,
    rights::{Caller, Credential},
};

/// The routes whose responses can be endless streams.
const STREAMS: [&str; 3] = ["/v1/watch", "/v1/journal", "/v1/cluster"];

/// A future that completes when a stream's credential is no longer valid, so that the stream must end.
pub(super) type Revocation = BoxFuture<'static, ()>;

/// For a streaming route, returns a future that completes when the request's credential is revoked. Call this before
/// the gate admits the request, so that a revocation in between is not missed.
pub(super) fn watch(gate: &Gate, caller: &Caller, route: &str, headers: &HeaderMap) -> Option<Revocation> {
    if !STREAMS.contains(&route) {
        return None;
    }
    let gate = gate.clone();
    match Credential::of(gate.security().tokens.as_ref(), caller, headers) {
        Credential::Token(known) => Some(async move { known.revoked().await }.boxed()),
        Credential::Certificate(holder) => {
            Some(async move { drop(gate.security().retired.wait_for(Some(holder)).await) }.boxed())
        }
        Credential::None | Credential::UnknownToken => None,
    }
}
