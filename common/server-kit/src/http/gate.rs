//! The checks that every HTTP request passes before routing, so that no server or route can omit them. The `origins`
//! module refuses writes from web pages of other sites, and lets pages of allowed origins read responses (CORS). Then
//! the `rights` module checks the sender's rights, the `hosts` module refuses anonymous requests for foreign host
//! names, and the request is recorded in the audit log.

use std::{
    convert::Infallible,
    error::Error,
    sync::{Arc, Mutex, PoisonError},
    time::Duration,
};

use cluster_layout::{Layout, Right};
use cluster_tls::Principal;
use futures::{FutureExt, TryFutureExt, future::Either};
use http_api::{
    backend::{Author, Lacks},
    dev_store,
    problem::Problem,
    refusals::{FOREIGN_PAGE, NOT_PERMITTED, RATE_EXCEEDED, TLS_NEEDED, TOKEN_NEEDED, UNAVAILABLE},
    response::IDEMPOTENCY_KEY,
    routes::{self, Access},
};
use http_body_util::{Either as EitherBody, Full};
use hyper::{
    HeaderMap, Request, Response, StatusCode,
    body::{Body, Bytes, Incoming},
    header::{
        ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
        ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, ACCESS_CONTROL_REQUEST_HEADERS,
        ACCESS_CONTROL_REQUEST_METHOD, HeaderValue, RETRY_AFTER, VARY, WWW_AUTHENTICATE,
    },
    service::{Service, service_fn},
};
use tokio::{task::JoinError, time::Instant};

use super::{
    hosts,
    origins::{Decision, Origins},
    refusal,
    request_log::RequestLog,
    rights::{ACCESS_PATH, Caller, Credential},
    trace,
};
use crate::{
    metrics::ByCode,
    security::{
        Security,
        audit::{self, Line},
    },
};

/// The minimum interval between log lines about refused cross-site requests. A page may send many requests a second.
const LOG_EVERY: Duration = Duration::from_secs(60);
/// How long the server reads and discards the body of a refused request.
const BODY_TIMEOUT: Duration = Duration::from_secs(5);
/// How long a browser may cache a CORS preflight response, in seconds. No browser caches one for longer.
const PREFLIGHT_AGE: HeaderValue = HeaderValue::from_static("7200");

/// Checks the origin and rights of each HTTP request before routing, and writes the audit log. Cheap to clone.
#[derive(Debug, Clone)]
pub struct Gate(Arc<State>);

#[derive(Debug)]
struct State {
    origins: Origins,
    request_log: RequestLog,
    security: Arc<Security>,
    servers_route: Option<&'static str>,
    is_dev_store: bool,
    refusals: ByCode,
    last_logged: Mutex<Option<Instant>>,
}

impl Gate {
    /// Creates the gate for a server with this layout. `servers_route` is a path that the store's other servers call.
    /// Without TLS they cannot authenticate, so on unencrypted connections that path is open to anyone, like a
    /// replica's peer port.
    pub fn new(layout: &Layout, security: Arc<Security>, servers_route: Option<&'static str>) -> Self {
        Self(Arc::new(State {
            origins: Origins::of(layout),
            request_log: RequestLog::new(layout, servers_route),
            security,
            servers_route,
            is_dev_store: layout.is_dev_store,
            refusals: ByCode::new(&[]),
            last_logged: Mutex::default(),
        }))
    }

    /// The server's certificates, tokens and audit log.
    pub fn security(&self) -> &Security {
        &self.0.security
    }

    pub(super) fn request_log(&self) -> &RequestLog {
        &self.0.request_log
    }

    /// The counts of refused requests. The gate counts its own refusals, and a server adds those of its routes.
    pub fn refusals(&self) -> &ByCode {
        &self.0.refusals
    }

    /// Wraps `service` so that each request on the connection of `caller` passes the gate's checks first.
    pub(super) fn before<S, B>(
        &self,
        service: S,
        caller: Caller,
    ) -> impl Service<
        Request<Incoming>,
        Response = Response<EitherBody<B, Full<Bytes>>>,
        Error = Infallible,
        Future: Send,
    > + Clone
    + use<S, B>
    where
        S: Service<Request<Incoming>, Response = Response<B>, Error = Infallible, Future: Send + 'static> + Clone,
        B: Body<Data = Bytes, Error: Into<Box<dyn Error + Send + Sync>>> + Send + 'static,
    {
        let gate = self.clone();
        service_fn(move |mut request: Request<Incoming>| {
            let origins = &gate.0.origins;
            let decision = origins.judge(request.method(), request.uri(), request.headers());
            let is_shared = origins.share() && matches!(decision, Decision::Serve | Decision::Share(_));
            let mut admit = || gate.admit(&caller, &mut request).map_err(|problem| gate.refuse(&request, &problem));
            let (reader, admitted) = match decision {
                Decision::Serve => (None, admit()),
                Decision::Share(origin) => (Some(origin), admit()),
                Decision::Permit(origin) => (None, Err(Box::new(preflight(request.headers(), origin)))),
                Decision::Refuse(problem) => (None, Err(gate.refuse(&request, &problem))),
            };
            let routed = |request| service.call(request).map_ok(|answer| answer.map(EitherBody::Left));
            let answering = match admitted {
                Ok(None) => Either::Left(routed(request)),
                Ok(Some(line)) => {
                    let is_batch = gate.0.servers_route == Some(request.uri().path());
                    Either::Right(gate.clone().audited(*line, is_batch, trace::inherit(routed(request))).boxed())
                }
                Err(answer) => {
                    if gate.0.request_log.logs_all {
                        tracing::info!(
                            status = answer.status().as_u16(),
                            "{} {}",
                            request.method(),
                            http_api::redact::target(request.uri())
                        );
                    }
                    Either::Right(
                        refusal::read_body(request, BODY_TIMEOUT)
                            .map(|()| Ok((*answer).map(EitherBody::Right)))
                            .boxed(),
                    )
                }
            };
            answering.map_ok(move |mut answer| {
                if is_shared {
                    share(answer.headers_mut(), reader);
                }
                answer
            })
        })
    }

    /// Checks the sender's rights, and adds the sender's identity to the request's extensions. Returns the unfinished
    /// audit line if the request must be audited.
    fn admit(&self, caller: &Caller, request: &mut Request<Incoming>) -> Result<Option<Box<Line>>, Problem> {
        let Security { tokens, audit, .. } = self.security();
        let path = request.uri().path();
        let what = || format!("{} {path}", request.method());
        if let Err(problem) = self.check_connection(caller) {
            // The audit line names the token, because a token that was sent unencrypted should be replaced.
            let actor = Credential::of(tokens.as_ref(), caller, request.headers()).actor(caller.from);
            audit.refusal(&actor, &what(), Some(problem.status), &problem.detail);
            return Err(problem);
        }
        if path == "/readyz"
            && let Some(why) = self.security().why_not_ready()
        {
            return Err(UNAVAILABLE.because(why));
        }
        let is_unguarded =
            (tokens.is_none() && !audit.is_on()) || (caller.is_plain && self.0.servers_route == Some(path));
        // A dev store's control routes need no token, so that a test can move the clock whichever tokens it uses.
        let is_control = self.0.is_dev_store && path.starts_with(dev_store::PREFIX);
        let credential = Credential::of(tokens.as_ref(), caller, request.headers());
        if is_unguarded || is_control {
            return self.check_host(caller, &credential, request).map(|()| None);
        }
        let access = routes::access_with_query(request.method(), request.uri());
        if let Some(Err(problem)) = tokens.as_ref().map(|tokens| credential.check(tokens, access, caller, request)) {
            if ![RATE_EXCEEDED.code, UNAVAILABLE.code].contains(&problem.code) {
                audit.refusal(&credential.actor(caller.from), &what(), Some(problem.status), &problem.detail);
            }
            return Err(problem);
        }
        // The rights come first, so that a client whose token is missing or has expired is told so.
        self.check_host(caller, &credential, request)?;
        // A front end has already audited the returns and cancellations in its batches. Batches from other senders must
        // be audited here.
        let is_foreign_batch = self.0.servers_route == Some(path)
            && !matches!(credential, Credential::Certificate(Principal::Frontend(_)));
        let is_audited = is_foreign_batch
            || matches!(
                access,
                Access::Edit
                    | Access::Stock
                    | Access::Operate
                    | Access::UndoSale
                    | Access::Refund
                    | Access::BuyAhead
                    | Access::Report
            )
            || (access == Access::Webhooks && !request.method().is_safe());
        let line = is_audited.then(|| Box::new(credential.actor(caller.from).does(&what())));
        if let Some(tokens) = tokens {
            if path == ACCESS_PATH {
                request.extensions_mut().insert(credential.permissions(tokens));
            } else if is_audited
                || (matches!(access, Access::Browse | Access::Buy | Access::ReadById)
                    && self.0.servers_route != Some(path))
            {
                let lacks = |right| !credential.may(right) && !tokens.anyone_may(right);
                let author = Author { name: credential.name(), lacks_read: lacks(Right::Read), enters_lost: false };
                request.extensions_mut().insert(author);
                let read_and_buy = lacks(Right::Buy) && lacks(Right::Read);
                request.extensions_mut().insert(Lacks {
                    edit: lacks(Right::Edit),
                    price: lacks(Right::Price),
                    read: lacks(Right::Read),
                    read_and_buy,
                    read_and_stock: lacks(Right::Read) && lacks(Right::Stock),
                });
            }
        }
        Ok(line)
    }

    /// Refuses a request for a foreign host name, unless it has a valid token or certificate, which no web page gets.
    fn check_host(&self, caller: &Caller, credential: &Credential, request: &Request<Incoming>) -> Result<(), Problem> {
        if matches!(credential, Credential::Token(_) | Credential::Certificate(_)) {
            return Ok(());
        }
        let certificates = self.security().transport.credentials().filter(|_| !caller.is_plain);
        hosts::check(&self.0.origins, certificates.map(Arc::as_ref), request)
    }

    /// Refuses an unencrypted connection if TLS is required, and a connection with the certificate of a retired
    /// replica.
    fn check_connection(&self, caller: &Caller) -> Result<(), Problem> {
        let Security { transport, retired, .. } = self.security();
        if caller.is_plain && transport.is_tls_only() {
            return Err(TLS_NEEDED.because("this port takes encrypted connections only: use https://"));
        }
        caller.holder.map_or(Ok(()), |holder| retired.check(holder).map_err(|why| NOT_PERMITTED.because(why)))
    }

    /// Runs the handler `answering` and writes its audit line. Uses a separate task, so that a client cannot avoid the
    /// audit log by disconnecting before the response. A batch that contains only sales gets no audit line.
    async fn audited<B: Send + 'static>(
        self,
        line: Line,
        is_batch: bool,
        answering: impl Future<Output = Result<Response<B>, Infallible>> + Send + 'static,
    ) -> Result<Response<B>, Infallible> {
        let task = tokio::spawn(async move {
            let (Ok(answer), line) = audit::collect(line, answering).await;
            if !is_batch || line.change.is_some() {
                self.security().audit.act(Line { status: Some(answer.status().as_u16()), ..line });
            }
            answer
        });
        match task.await.map_err(JoinError::try_into_panic) {
            Ok(answer) => Ok(answer),
            Err(Ok(panic)) => std::panic::resume_unwind(panic),
            // The task is cancelled only when the runtime shuts down.
            Err(Err(_)) => std::future::pending().await,
        }
    }

    /// Counts a refusal and builds its response. Refusals of cross-site requests are logged, at most once per
    /// `LOG_EVERY`.
    fn refuse(&self, request: &Request<Incoming>, problem: &Problem) -> Box<Response<Full<Bytes>>> {
        // A probe of a server that is not ready yet is no refused request.
        if problem.code != UNAVAILABLE.code {
            self.0.refusals.count(problem.code);
        }
        let mut answer = refusal::answer(request.uri().path(), problem, &problem.detail);
        // Like the 503 responses of the routes, echo the idempotency key with which to retry.
        if problem.code == UNAVAILABLE.code
            && let Some(key) = request.headers().get(IDEMPOTENCY_KEY)
        {
            answer.headers_mut().insert(IDEMPOTENCY_KEY, key.clone());
        }
        if problem.code == TOKEN_NEEDED.code {
            answer.headers_mut().insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer"));
        } else if matches!(problem.status, 429 | 503) {
            answer.headers_mut().insert(RETRY_AFTER, HeaderValue::from_static("1"));
        } else if problem.code == FOREIGN_PAGE.code && self.may_log(Instant::now()) {
            tracing::warn!("{} {} was refused: {}", request.method(), request.uri().path(), problem.detail);
        }
        Box::new(answer)
    }

    fn may_log(&self, now: Instant) -> bool {
        let mut last = self.0.last_logged.lock().unwrap_or_else(PoisonError::into_inner);
        let may = last.is_none_or(|last| now.saturating_duration_since(last) >= LOG_EVERY);
        if may {
            *last = Some(now);
        }
        may
    }
}

/// Builds the response to a CORS preflight. It allows `origin` the method and headers that the browser requested.
fn preflight(asked: &HeaderMap, origin: HeaderValue) -> Response<Full<Bytes>> {
    let mut answer = Response::new(Full::default());
    *answer.status_mut() = StatusCode::NO_CONTENT;
    let headers = answer.headers_mut();
    headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    for (question, permission) in [
        (ACCESS_CONTROL_REQUEST_METHOD, ACCESS_CONTROL_ALLOW_METHODS),
        (ACCESS_CONTROL_REQUEST_HEADERS, ACCESS_CONTROL_ALLOW_HEADERS),
    ] {
        if let Some(wanted) = asked.get(question) {
            headers.insert(permission, wanted.clone());
        }
    }
    headers.insert(ACCESS_CONTROL_MAX_AGE, PREFLIGHT_AGE);
    headers.insert(
        VARY,
        HeaderValue::from_static("Origin, Access-Control-Request-Method, Access-Control-Request-Headers"),
    );
    answer
}

/// Adds the CORS headers that let pages of the origin `reader` read a response. `Vary` stops caches from serving the
/// response to pages of another origin.
fn share(headers: &mut HeaderMap, reader: Option<HeaderValue>) {
    headers.append(VARY, HeaderValue::from_static("Origin"));
    if let Some(origin) = reader {
        headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
        headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, HeaderValue::from_static("*"));
    }
}

#[cfg(test)]
mod tests {
    use std::path::Path;

    use super::*;

    #[test]
    fn a_page_that_keeps_asking_is_logged_once_a_minute() {
        let layout = "[[catalog]]\nid = 1\nclient = \"127.0.0.1:1\"\npeer = \"127.0.0.1:2\"";
        let gate =
            Gate::new(&Layout::parse(layout, Path::new("layout.toml")).expect("a good layout"), Arc::default(), None);
        let start = Instant::now();
        let is_logged = |second: &u64| gate.may_log(start + Duration::from_secs(*second));
        assert_eq!((0..150).filter(is_logged).collect::<Vec<_>>(), [0, 60, 120]);
    }
}
