//! Decides whether a request's token or certificate permits it. The same rules hold on every HTTP port.

use std::{net::SocketAddr, sync::Arc};

use cluster_config::Right;
use cluster_tls::Principal;
use http_api::{
    json::Permissions,
    problem::{Problem, nothing_done},
    routes::Access,
};
use hyper::{HeaderMap, Request, header::AUTHORIZATION};
use tokio::time::Instant;

use crate::security::{
    audit::Actor,
    removed_tokens,
    tokens::{KnownToken, Tokens},
};

/// The codes of the refusals.
pub(super) const TOKEN_NEEDED: &str = "token-needed";
pub(super) const NOT_PERMITTED: &str = "not-permitted";
pub(super) const RATE_EXCEEDED: &str = "rate-exceeded";
pub(super) const UNAVAILABLE: &str = "unavailable";

/// The route that tells a client its rights.
pub(super) const ACCESS_PATH: &str = "/v1/access";

/// Headers by which a proxy on this machine gives away that its client is elsewhere.
const PROXIED: [&str; 3] = ["forwarded", "x-forwarded-for", "x-real-ip"];

/// The other side of a connection.
#[derive(Debug, Clone, Copy)]
pub(super) struct Caller {
    pub from: SocketAddr,
    pub is_plain: bool,
    /// Whose certificate it has shown.
    pub holder: Option<Principal>,
}

/// What a request has shown. A token counts before a certificate, so that an operator can try one.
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

    /// Refuses a request that this does not permit, or that is beyond its rate.
    pub fn check<B>(
        &self,
        tokens: &Tokens,
        access: Access,
        caller: &Caller,
        request: &Request<B>,
    ) -> Result<(), Problem> {
        if let Self::Token(known) = self {
            known.count_request();
            // Monitoring must work while no replica does.
            let is_exempt =
                access == Access::Monitor || (access == Access::Public && request.uri().path() != ACCESS_PATH);
            // The removals may have arrived since the token was looked up.
            if !is_exempt && (!tokens.knows_removals() || known.is_removed()) {
                let detail = format!("{}; {}", removed_tokens::UNKNOWN, nothing_done(may_have_key(request)));
                return Err(Problem::new(503, UNAVAILABLE, detail));
            }
        }
        let path = request.uri().path();
        let headers = request.headers();
        let is_local =
            || caller.from.ip().to_canonical().is_loopback() && !PROXIED.iter().any(|name| headers.contains_key(*name));
        let has = |right| self.may(right) || tokens.anyone_may(right);
        let right = match access {
            Access::Public if path == ACCESS_PATH && matches!(self, Self::UnknownToken) => {
                let detail = "this token is not known here, or has expired; ask the shop's operator for another";
                return Err(Problem::new(401, TOKEN_NEEDED, detail));
            }
            Access::Public => return Ok(()),
            Access::Monitor if is_local() => return Ok(()),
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
            // Released programs expect a refusal to name `edit`.
            Access::Stock | Access::Edit => Right::Edit,
        };
        let refuse = |status, code, more: &str| {
            let or_stock = if access == Access::Stock { ", or the right stock for work on the stock" } else { "" };
            let detail = format!("{:.40} needs a token that may {right}{or_stock}{more}", route(path));
            Err(Problem::new(status, code, detail).with("right", right.to_string()))
        };
        let may = has(right);
        match self {
            Self::UnknownToken => refuse(
                401,
                TOKEN_NEEDED,
                ": this one is not known here, or has expired; ask the shop's operator for another",
            ),
            Self::None if !may => refuse(401, TOKEN_NEEDED, ": send one in the header `Authorization: Bearer TOKEN`"),
            _ if !may => refuse(403, NOT_PERMITTED, ""),
            Self::Token(known) if !known.admits(Instant::now()) => {
                let rate = known.token.rate.map_or(0, u32::from);
                let detail =
                    format!("this token may send {rate} requests a second; {}", nothing_done(may_have_key(request)));
                Err(Problem::new(429, RATE_EXCEEDED, detail))
            }
            _ => Ok(()),
        }
    }
}

fn may_have_key<B>(request: &Request<B>) -> bool {
    request.headers().contains_key("idempotency-key") || request.uri().path() == "/v1/orders:batch"
}

/// The token of a request. Other schemes are meant for a proxy.
fn bearer(headers: &HeaderMap) -> Option<&[u8]> {
    let (scheme, token) = headers.get(AUTHORIZATION)?.as_bytes().split_at_checked("bearer ".len())?;
    scheme.eq_ignore_ascii_case(b"bearer ").then(|| token.trim_ascii())
}

/// A path without its arguments: `/buy`, `/v1/items`.
fn route(path: &str) -> &str {
    let depth = if path.starts_with("/v1/") { 2 } else { 1 };
    path.match_indices('/').nth(depth).map_or(path, |(end, _)| &path[..end])
}
