//! Decides whether a request's token or certificate permits the request. The same rules apply on every HTTP port.

use std::{net::SocketAddr, sync::Arc};

use cluster_layout::Right;
use cluster_tls::Principal;
use http_api::{
    json::Permissions,
    problem::{Problem, nothing_done},
    refusals::{NOT_PERMITTED, RATE_EXCEEDED, Refusal, TOKEN_NEEDED, UNAVAILABLE},
    routes::Access,
};
use hyper::{HeaderMap, Request, Version, header::AUTHORIZATION};
use tokio::time::Instant;

use crate::security::{
    audit::Actor,
    removed_tokens,
    tokens::{KnownToken, Tokens},
};

/// The route that returns the caller's own rights.
pub(super) const ACCESS_PATH: &str = "/v1/access";

/// Headers that a reverse proxy adds. A loopback connection with any of them does not count as a local client.
const PROXIED: [&str; 3] = ["forwarded", "x-forwarded-for", "x-real-ip"];

/// The client of an HTTP connection.
#[derive(Debug, Clone, Copy)]
pub(super) struct Caller {
    pub from: SocketAddr,
    pub is_plain: bool,
    /// The holder of the client's certificate, if the client presented one.
    pub holder: Option<Principal>,
}

/// The credential that a request presents. A token takes precedence over a certificate, so that an operator can test a
/// token.
#[derive(Debug)]
pub(super) enum Credential {
    None,
    UnknownToken,
    Token(Arc<KnownToken>),
    Certificate(Principal),
}

impl Credential {
    pub fn of(tokens: Option<&Tokens>, caller: &Caller, headers: &HeaderMap) -> Self {
        match tokens.and_then(|tokens| Some(tokens.find(bearer(headers)?))) {
            Some(found) => found.map_or(Self::UnknownToken, Self::Token),
            None => caller.holder.map_or(Self::None, Self::Certificate),
        }
    }

    pub fn actor(&self, from: SocketAddr) -> Actor {
        match self {
            Self::None | Self::UnknownToken => Actor::anyone(from),
            Self::Token(known) => Actor { who: known.token.name.clone(), from },
            Self::Certificate(holder) => Actor { who: holder.to_string(), from },
        }
    }

    /// The name of the token or certificate.
    pub fn name(&self) -> Option<Arc<str>> {
        match self {
            Self::None | Self::UnknownToken => None,
            Self::Token(known) => Some(known.token.name.as_str().into()),
            Self::Certificate(holder) => Some(holder.to_string().into()),
        }
    }

    pub fn permissions(&self, tokens: &Tokens) -> Permissions {
        let rights = Right::ALL.into_iter().filter(|right| self.may(*right) || tokens.anyone_may(*right));
        let rights = rights.map(|right| right.to_string()).collect();
        Permissions { tokens_required: true, name: self.name().as_deref().map(Into::into), rights }
    }

    pub fn may(&self, right: Right) -> bool {
        match self {
            Self::None | Self::UnknownToken | Self::Certificate(Principal::Archiver) => false,
            Self::Token(known) => known.token.may(right),
            Self::Certificate(Principal::Order(_) | Principal::Frontend(_)) => {
                matches!(right, Right::Browse | Right::Read | Right::Buy)
            }
            Self::Certificate(Principal::Catalog(_) | Principal::Operator) => true,
        }
    }

    /// Checks that this credential has the rights that `access` needs, and that the token's rate limit is not exceeded.
    pub fn check<B>(
        &self,
        tokens: &Tokens,
        access: Access,
        caller: &Caller,
        request: &Request<B>,
    ) -> Result<(), Problem> {
        if let Self::Token(known) = self {
            known.count_request();
            // Monitoring is exempt from the check for removed tokens, because it must work while all replicas are down.
            let is_exempt =
                access == Access::Monitor || (access == Access::Public && request.uri().path() != ACCESS_PATH);
            // Check again: the server may have learned of the token's removal since the token was looked up.
            if !is_exempt && (!tokens.knows_removals() || known.is_removed()) {
                return Err(UNAVAILABLE.not_attempted(removed_tokens::UNKNOWN, nothing_done(may_have_key(request))));
            }
        }
        let path = request.uri().path();
        // By default, nginx adds none of those headers, but it passes requests on as HTTP/1.0.
        let is_proxied = || {
            request.version() == Version::HTTP_10 || PROXIED.iter().any(|name| request.headers().contains_key(*name))
        };
        let has = |right| self.may(right) || tokens.anyone_may(right);
        let right = match access {
            Access::Public if path == ACCESS_PATH && matches!(self, Self::UnknownToken) => {
                let detail = "this token is not known here, or has expired; ask the shop's operator for another";
                return Err(TOKEN_NEEDED.because(detail));
            }
            Access::Public => return Ok(()),
            Access::Monitor if caller.from.ip().to_canonical().is_loopback() && !is_proxied() => return Ok(()),
            Access::Monitor | Access::Operate => Right::Operate,
            Access::Webhooks if has(Right::Operate) => Right::Read,
            Access::Webhooks => Right::Operate,
            Access::Browse => Right::Browse,
            Access::ReadById if has(Right::Buy) => Right::Buy,
            Access::Read | Access::ReadById => Right::Read,
            Access::Buy | Access::UndoSale => Right::Buy,
            Access::BuyAhead if has(Right::Edit) => Right::Buy,
            Access::BuyAhead => Right::Edit,
            Access::Refund if has(Right::Buy) => Right::Price,
            Access::Refund => Right::Buy,
            Access::Report if has(Right::Buy) => Right::Stock,
            Access::Report => Right::Buy,
            Access::Stock if has(Right::Stock) => Right::Stock,
            // Released clients expect the refusal of a stock change to name the right `edit`.
            Access::Stock | Access::Edit => Right::Edit,
        };
        let refuse = |refusal: &Refusal, more: &str| {
            let or_stock = if access == Access::Stock { ", or the right stock for work on the stock" } else { "" };
            let detail = format!("{:.40} needs a token that may {right}{or_stock}{more}", route(path));
            Err(refusal.because(detail).with("right", right.to_string()))
        };
        let may = has(right);
        match self {
            Self::UnknownToken => refuse(
                &TOKEN_NEEDED,
                ": this one is not known here, or has expired; ask the shop's operator for another",
            ),
            Self::None if !may => refuse(&TOKEN_NEEDED, ": send one in the header `Authorization: Bearer TOKEN`"),
            _ if !may => refuse(&NOT_PERMITTED, ""),
            Self::Token(known) if !known.admits(Instant::now()) => {
                let rate = known.token.rate.map_or(0, u32::from);
                let cause = format!("this token may send {rate} requests a second");
                Err(RATE_EXCEEDED.not_attempted(&cause, nothing_done(may_have_key(request))))
            }
            _ => Ok(()),
        }
    }
}

/// Whether a request may carry an idempotency key. A batch of orders has its keys in the body, not in a header.
pub(super) fn may_have_key<B>(request: &Request<B>) -> bool {
    request.headers().contains_key("idempotency-key") || request.uri().path() == "/v1/orders:batch"
}

/// The bearer token in the `Authorization` header. Other schemes are ignored, because they are meant for a proxy.
fn bearer(headers: &HeaderMap) -> Option<&[u8]> {
    let (scheme, token) = headers.get(AUTHORIZATION)?.as_bytes().split_at_checked("bearer ".len())?;
    scheme.eq_ignore_ascii_case(b"bearer ").then(|| token.trim_ascii())
}

/// The first segment of `path`, or the first two under `/v1/`, such as `/buy` or `/v1/items`.
fn route(path: &str) -> &str {
    let depth = if path.starts_with("/v1/") { 2 } else { 1 };
    path.match_indices('/').nth(depth).map_or(path, |(end, _)| &path[..end])
}
