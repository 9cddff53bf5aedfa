//! Ends a stream of events when the token or certificate that opened it no longer counts. The client reconnects, and its rights
//! are checked again.

use futures::{FutureExt, future::BoxFuture};
use hyper::HeaderMap;

use super::{
    Gate,
    rights::{Caller, Credential},
};

/// The routes whose responses may go on without end.
const STREAMS: [&str; 3] = ["/v1/watch", "/v1/journal", "/v1/cluster"];

/// Completes when the stream must end.
pub(super) type Revocation = BoxFuture<'static, ()>;

/// Call this before the gate admits the request, so that no change in between is missed.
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
