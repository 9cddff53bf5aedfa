//! [`Call`], the axum extractor that all handlers use: a request with its backend and deadline. Unlike axum's own
//! extractors, `Call` reports errors as problem documents (RFC 9457).

use std::sync::{Arc, Mutex, PoisonError};

use axum::{
    body::{Body, HttpBody},
    extract::{FromRequest, Request},
    http::{
        HeaderMap, Method, Uri,
        header::{ACCEPT, CONTENT_TYPE, EXPECT, HeaderName, IF_MATCH, IF_NONE_MATCH, WWW_AUTHENTICATE},
    },
};
use bytes::Bytes;
use catalog_model::{
    CommandId, Revision,
    owners::is_foreign,
    v2::{Action, ItemPatch, NewHold, NotOwner, Outcome},
};
use http_body_util::BodyExt;
use tokio::time::{Instant, timeout_at};

use crate::{
    access::Server,
    backend::{Author, Backend, Lacks, ReadOptions},
    body::{
        MAX_BODY, MAX_IMPORT_BODY,
        budget::{Budget, Share},
        receive::{Unreceived, receive},
    },
    items::{self, Conditions, ItemName},
    key::{Key, parse_id},
    page::digits,
    problem::{Problem, bad_request, nothing_done, too_large},
    refusals::{self, NOT_PERMITTED, OVERLOADED, REQUEST_TIMEOUT, TOKEN_NEEDED},
    response::{EVENT_STREAM, IDEMPOTENCY_KEY, MIN_REVISION, Refused},
};

/// How many bytes over the size limit are read and discarded when a request body is too large.
const MAX_DISCARDED: usize = 16 << 20;
/// The most parameters of a query. A route that ignores unknown parameters also ignores those beyond this limit.
const MAX_PARAMETERS: usize = 1_000;

/// An HTTP request as a handler receives it, with the server's backend and the request's deadline.
pub struct Call {
    pub(crate) backend: Arc<dyn Backend>,
    method: Method,
    uri: Uri,
    headers: HeaderMap,
    /// Never locked: the mutex only makes a `Call` shareable across an `.await`.
    body: Mutex<Body>,
    /// What a long body takes of the listener's budget. It lasts as long as the handler, which keeps the parsed body.
    share: Option<Share>,
    deadline: Instant,
    query: Vec<(String, String)>,
    author: Author,
    pub(crate) lacks: Lacks,
}

/// The query parameters that a route accepts. The rule is passed to the route's handler as axum state.
#[derive(Clone)]
pub(crate) enum QueryRule {
    Any,
    Only(Arc<[String]>),
}

impl FromRequest<()> for Call {
    type Rejection = Refused;

    async fn from_request(mut request: Request, (): &()) -> Result<Self, Refused> {
        let backend = request.extensions_mut().remove().expect("the server adds its backend to every request");
        Ok(Self::new(backend, request))
    }
}

impl FromRequest<QueryRule> for Call {
    type Rejection = Refused;

    async fn from_request(request: Request, rule: &QueryRule) -> Result<Self, Refused> {
        let call = Self::from_request(request, &()).await?;
        if let QueryRule::Only(known) = rule {
            call.check_query(known)?;
        }
        Ok(call)
    }
}

impl Call {
    /// Wraps a request without validating its query parameters. The time until the deadline starts now.
    pub fn new(backend: Arc<dyn Backend>, request: Request) -> Self {
        let (mut head, body) = request.into_parts();
        let parse =
            |query: &str| form_urlencoded::parse(query.as_bytes()).into_owned().take(MAX_PARAMETERS + 1).collect();
        let mut query: Vec<_> = head.uri.query().map(parse).unwrap_or_default();
        // For compatibility, replicas use the last value of a repeated parameter.
        if backend.server() == Server::Replica {
            query.reverse();
        }
        Self {
            deadline: backend.deadline(),
            backend,
            author: head.extensions.remove().unwrap_or_default(),
            lacks: head.extensions.get().copied().unwrap_or_default(),
            method: head.method,
            uri: head.uri,
            headers: head.headers,
            body: Mutex::new(body),
            share: head.extensions.get().map(Budget::share),
            query,
        }
    }

    /// Rejects query parameters that the route does not declare, and parameters that are repeated but must not be.
    fn check_query(&self, known: &[String]) -> Result<(), Problem> {
        let Some(query) = self.uri.query() else { return Ok(()) };
        let server = self.backend.server();
        items::check_encoding(query)?;
        if self.query.len() > MAX_PARAMETERS {
            return Err(bad_request(format!("the query has more than {MAX_PARAMETERS} parameters: send fewer")));
        }
        for (index, (name, _)) in self.query.iter().enumerate() {
            if !known.contains(name) {
                let known = if known.is_empty() { "none".to_owned() } else { known.join(", ") };
                return Err(bad_request(format!("there is no argument {name:?} here; known are: {known}")));
            }
            let may_repeat =
                server == Server::Replica || ["sku", "product", "lookup", "column"].contains(&name.as_str());
            if !may_repeat && self.query[..index].iter().any(|(earlier, _)| earlier == name) {
                return Err(bad_request(format!("duplicate parameter {name}: give it only once")));
            }
        }
        Ok(())
    }

    pub(crate) fn author(&self) -> Author {
        self.author.clone()
    }

    /// Parses `?lost=`, which marks the request's writes as lost in a restore.
    pub(crate) fn take_lost_mark(&mut self) -> Result<(), Problem> {
        self.author.enters_lost = self.flag("lost")?;
        Ok(())
    }

    /// Rejects the read of an order or a hold that `owner` owns, if the sender is another client without `read`.
    pub(crate) fn check_owner(&self, owner: Option<&str>) -> Result<(), Problem> {
        if self.author.lacks_read && is_foreign(owner, self.author.name.as_deref()) {
            return Err(refusals::refusal(&Outcome::NotOwner(NotOwner::new())));
        }
        Ok(())
    }

    /// Rejects an action that needs the right `edit` or `price` if the sender lacks that right. The check depends on
    /// the request body, which the authentication layer does not see.
    pub(crate) fn check_right(&self, action: &Action) -> Result<(), Refused> {
        let (why, right) = match action {
            Action::ChangeItem(patch) if self.lacks.edit && !changes_only_stock(patch) => {
                ("a change of more than the stock needs a token that may edit", "edit")
            }
            _ if !self.lacks.price || !action.sets_prices() => return Ok(()),
            _ if has_total_or_discount(action) => ("a total or a discount needs a token that may price", "price"),
            // `docs/operator/security.md` promises that this refusal names `edit`.
            _ => ("a line with unit_cost needs a token that may edit, or the right price", "edit"),
        };
        let refuse = |refusal: &refusals::Refusal| {
            Refused::from(refusal.because(format!("{why}, and nothing was done")).with("right", right))
        };
        Err(match self.author.name {
            Some(_) => refuse(&NOT_PERMITTED),
            None => refuse(&TOKEN_NEEDED).with(WWW_AUTHENTICATE, "Bearer"),
        })
    }

    pub fn method(&self) -> &Method {
        &self.method
    }

    /// The path, percent-encoded.
    pub fn path(&self) -> &str {
        self.uri.path()
    }

    /// Parses the `{n}` of `/v1/items/{n}`. An invalid segment gives 404.
    pub(crate) fn item(&self) -> Result<ItemName, Problem> {
        ItemName::parse(self.resource())
    }

    /// Parses the `{id}` of `/v1/orders/{id}` or `/v1/holds/{id}`.
    pub(crate) fn id(&self) -> Result<CommandId, Problem> {
        parse_id(self.resource())
    }

    /// The third segment of the path, such as the `{id}` of `/v1/orders/{id}`, still percent-encoded. axum's `Path` is
    /// not used because it accepts malformed percent-encoding.
    pub(crate) fn resource(&self) -> &str {
        self.path().split('/').nth(3).unwrap_or_default()
    }

    /// The time by which the request must be answered.
    pub fn deadline(&self) -> Instant {
        self.deadline
    }

    /// Changes the request's deadline, for an upload that is too large to arrive within the default deadline.
    pub fn set_deadline(&mut self, deadline: Instant) {
        self.deadline = deadline;
    }

    pub fn image_origins(&self) -> &[String] {
        self.backend.image_origins()
    }

    /// All query parameters, in their order.
    pub fn query_pairs(&self) -> &[(String, String)] {
        &self.query
    }

    /// Returns 405 unless the request's method is in `methods`.
    pub fn allow(&self, methods: &[&str]) -> Result<(), Refused> {
        if methods.contains(&self.method().as_str()) {
            return Ok(());
        }
        Err(Refused::wrong_method(self.method(), methods))
    }

    /// The text of a header. `None` if it is missing or not plain text.
    pub fn header(&self, name: HeaderName) -> Option<&str> {
        self.headers.get(name)?.to_str().ok()
    }

    /// The value of a header that affects what the request does. Returns 400 if the header is repeated or is not plain
    /// text, because ignoring the header would do something that the client did not ask for.
    pub fn one_header(&self, name: HeaderName) -> Result<Option<&str>, Refused> {
        let mut values = self.headers.get_all(&name).iter();
        match (values.next().map(|value| value.to_str()), values.next()) {
            (None, _) => Ok(None),
            (Some(Ok(text)), None) => Ok(Some(text)),
            _ => Err(bad_request(format!("the header {name} must be there once, as plain text")).into()),
        }
    }

    /// The value of a header that holds a comma-separated list. Repeated header lines are joined (RFC 9110 section
    /// 5.3).
    fn list(&self, name: HeaderName) -> Result<Option<String>, Refused> {
        let lines: Result<Vec<&str>, _> = self.headers.get_all(&name).iter().map(|line| line.to_str()).collect();
        let lines = lines.map_err(|_| bad_request(format!("the header {name} must be plain text")))?;
        Ok((!lines.is_empty()).then(|| lines.join(", ")))
    }

    /// The `If-None-Match` header of a read. `None` if the header is absent or malformed, so the full response is sent.
    pub fn if_none_match(&self) -> Option<String> {
        self.list(IF_NONE_MATCH).ok().flatten()
    }

    /// Parses the preconditions of a write: `If-Match` and `If-None-Match`.
    pub fn conditions(&self) -> Result<Conditions, Refused> {
        Ok(Conditions::parse(self.list(IF_MATCH)?.as_deref(), self.list(IF_NONE_MATCH)?.as_deref())?)
    }

    /// Parses the precondition of a read: `If-Match`. For a read, `If-None-Match` only avoids sending the body, and is
    /// handled by [`Call::if_none_match`].
    pub fn read_conditions(&self) -> Result<Conditions, Refused> {
        Ok(Conditions::parse(self.list(IF_MATCH)?.as_deref(), None)?)
    }

    /// Whether the client names `text/event-stream` in `Accept`, as every `EventSource` does.
    pub fn accepts_events(&self) -> bool {
        self.header(ACCEPT).is_some_and(|accept| accept.contains(EVENT_STREAM))
    }

    pub fn content_type(&self) -> Option<&str> {
        self.header(CONTENT_TYPE)
    }

    /// The client's `Idempotency-Key`, or a newly generated key if the request has none.
    pub fn key(&self) -> Result<Key, Refused> {
        let key = Key::of_header(self.one_header(IDEMPOTENCY_KEY)?.map(str::as_bytes));
        key.map_err(|invalid| bad_request(invalid.to_string()).into())
    }

    /// The value of a query parameter.
    pub fn query(&self, name: &str) -> Option<&str> {
        self.query.iter().find(|(known, _)| known == name).map(|(_, value)| value.as_str())
    }

    /// All values of a query parameter.
    pub(crate) fn query_all(&self, name: &str) -> Vec<&str> {
        self.query.iter().filter(|(known, _)| known == name).map(|(_, value)| value.as_str()).collect()
    }

    /// Parses a boolean query parameter. Returns false if the parameter is absent.
    pub(crate) fn flag(&self, name: &str) -> Result<bool, Problem> {
        let value = self.query(name).map_or(Ok(false), str::parse);
        value.map_err(|_| bad_request(format!("{name} must be true or false")))
    }

    /// How recent a read must be: `?read=` and `X-Min-Revision`.
    pub fn read_options(&self) -> Result<ReadOptions, Refused> {
        let linearizable = match self.query("read") {
            None => false,
            Some("linearizable") => true,
            Some(_) => return Err(bad_request("read can only be linearizable").into()),
        };
        let header = match self.backend.server() {
            Server::Frontend => self.one_header(MIN_REVISION)?,
            // For compatibility, order servers and replicas parse this header more leniently than front ends.
            Server::Order | Server::Replica => {
                let first = if linearizable { None } else { self.headers.get(MIN_REVISION) };
                first.map(|value| value.to_str().unwrap_or_default().trim_start_matches('+'))
            }
        };
        let min_revision = header.map_or(Ok(0), |text| revision(text, "X-Min-Revision"))?;
        Ok(ReadOptions { linearizable, min_revision })
    }

    /// Reads the whole body. Returns 413 if the body exceeds [`MAX_BODY`] bytes.
    pub async fn body(&mut self) -> Result<Bytes, Refused> {
        self.body_within(MAX_BODY).await
    }

    /// Reads the whole body. Returns 413 if the body exceeds `most` bytes, and 429 if other requests need its memory.
    pub async fn body_within(&mut self, most: usize) -> Result<Bytes, Refused> {
        if self.body_mut().size_hint().lower() > most as u64 {
            // A client that sent `Expect: 100-continue` has not sent the body yet.
            if !self.headers.contains_key(EXPECT) {
                self.discard(most + MAX_DISCARDED).await;
            }
            return Err(too_large(most).into());
        }
        // Only uploaded files are longer. One would fill the budget, so their route limits their number instead.
        let share = self.share.as_ref().filter(|_| most <= MAX_IMPORT_BODY);
        let body = self.body.get_mut().unwrap_or_else(PoisonError::into_inner);
        match timeout_at(self.deadline, receive(body, most, share)).await {
            Ok(Ok(body)) => Ok(body),
            Ok(Err(Unreceived::Evicted)) => {
                self.discard(most).await;
                let advice = nothing_done(self.headers.contains_key(IDEMPOTENCY_KEY));
                Err(OVERLOADED.not_attempted("too many long requests are being sent", advice).into())
            }
            Ok(Err(Unreceived::TooLarge)) => {
                self.discard(MAX_DISCARDED).await;
                Err(too_large(most).into())
            }
            Ok(Err(Unreceived::Incomplete)) => Err(bad_request("the body is incomplete").into()),
            Err(_) => Err(Refused::new(&REQUEST_TIMEOUT, "the body did not arrive in time")),
        }
    }

    fn body_mut(&mut self) -> &mut Body {
        self.body.get_mut().unwrap_or_else(PoisonError::into_inner)
    }

    /// Reads and discards the rest of a rejected body, up to `left` bytes and until the deadline. If the server closed
    /// the connection while the client was still sending, the client would see a broken connection instead of the
    /// error.
    async fn discard(&mut self, mut left: usize) {
        let deadline = self.deadline;
        let rest = async {
            while let Some(Ok(frame)) = self.body_mut().frame().await {
                let length = frame.data_ref().map_or(0, Bytes::len);
                let Some(less) = left.checked_sub(length) else { return };
                left = less;
            }
        };
        let _ = timeout_at(deadline, rest).await;
    }
}

fn has_total_or_discount(action: &Action) -> bool {
    let (Action::Buy(purchase) | Action::Hold(NewHold { purchase, .. })) = action else { return false };
    purchase.discount.is_some() || purchase.line_terms.iter().any(|terms| terms.total.is_some())
}

/// Whether a patch changes nothing but the stock. The function clears the allowed fields and compares the rest, so a
/// field that is added to `ItemPatch` later needs the right `edit` by default.
fn changes_only_stock(patch: &ItemPatch) -> bool {
    let mut rest = patch.clone();
    (rest.add_quantity, rest.location, rest.reason, rest.sku, rest.if_match) = Default::default();
    (rest.promised, rest.arrived, rest.accept_shortage) = Default::default();
    rest == ItemPatch::new(patch.item_number)
}

/// Parses a revision that a client sent. `name` is the header or parameter to name in the error.
pub fn revision(text: &str, name: &str) -> Result<Revision, Refused> {
    digits(text).ok_or_else(|| bad_request(format!("{name} must be a revision, a decimal number")).into())
}
