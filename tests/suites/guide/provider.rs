//! A payment provider that combines the awkward habits of Stripe, Mollie and PayPal.
//!
//! - It chooses the ids, responds 201, and has a certificate that the store's authority has not signed.
//! - A key replays its first response, even a 500. It gets 409 while in progress and 400 with other parameters, and is
//!   forgotten after a day.
//! - A payment expires 30 minutes to 24 hours from now. Only an open one can be expired sooner.
//! - Metadata values are text of at most 500 characters.
//! - It may add tax and shipping to the subtotal, or take off a discount.
//! - A debit is pending first, and may fail.
//! - A refunded payment stays `paid`. A refund of an unpaid payment, or of more than is left, is refused.

use std::{
    collections::{BTreeMap, VecDeque},
    future::ready,
    sync::{Arc, Mutex, MutexGuard},
    time::UNIX_EPOCH,
};

use rustls::{ServerConfig, pki_types::PrivatePkcs8KeyDer};
use serde::Serialize;
use serde_json::{Value, json};

use crate::mock_server::{Call, MockServer, Reply};

/// How the provider treats a request.
#[derive(Debug, Clone, Copy, PartialEq)]
pub enum Treatment {
    Serve,
    /// It does nothing, and responds with this status.
    Reject(u16),
    /// It does the work and hangs up. The next request with the key finds it still in progress.
    LoseResponse,
    /// It does nothing, and remembers a 500 under the key.
    Crash,
}

#[derive(Debug, Clone, Copy, PartialEq, Serialize)]
#[serde(rename_all = "lowercase")]
pub enum Status {
    Open,
    Pending,
    Paid,
    Failed,
    Expired,
}

#[derive(Debug, Clone, Serialize)]
pub struct Payment {
    pub id: String,
    pub status: Status,
    pub currency: Option<String>,
    pub subtotal: u64,
    pub amount: u64,
    pub disputed: bool,
    pub refunded: u64,
    /// The part of `refunded` that came through the API, not from a person.
    #[serde(skip)]
    pub refunded_by_shop: u64,
    pub expires_at: u64,
    pub metadata: BTreeMap<String, String>,
}

struct Remembered {
    call: Call,
    reply: Reply,
    is_in_progress: bool,
}

#[derive(Default)]
struct State {
    payments: BTreeMap<String, Payment>,
    keys: BTreeMap<String, Remembered>,
    treatments: VecDeque<Treatment>,
}

/// The provider. Tests send its callbacks.
pub struct Provider {
    pub server: MockServer,
    /// Its self-signed certificate, as PEM.
    pub certificate: String,
    state: Arc<Mutex<State>>,
}

impl Provider {
    pub async fn start() -> Self {
        let made = rcgen::generate_simple_self_signed(["127.0.0.1".to_owned()]).expect("a certificate");
        let key = PrivatePkcs8KeyDer::from(made.signing_key.serialize_der());
        let tls =
            ServerConfig::builder().with_no_client_auth().with_single_cert(vec![made.cert.der().clone()], key.into());
        let state = Arc::<Mutex<State>>::default();
        let shared = state.clone();
        let handle = move |call| ready(shared.lock().unwrap().receive(call));
        let server = MockServer::start(Some(Arc::new(tls.expect("a key that fits")).into()), handle).await;
        Self { server, certificate: made.cert.pem(), state }
    }

    /// Sets how the next requests are treated. After those, all are served.
    pub fn treat_next(&self, treatments: impl IntoIterator<Item = Treatment>) {
        self.lock().treatments = treatments.into_iter().collect();
    }

    /// A day passes for the idempotency keys.
    pub fn forget_keys(&self) {
        self.lock().keys.clear();
    }

    /// The customer, the bank or the clock moves a payment on, if its status allows that.
    pub fn advance(&self, id: &str, to: Status) {
        use Status::{Expired, Failed, Open, Paid, Pending};
        self.edit(id, |payment| {
            if matches!((payment.status, to), (Open, Pending | Paid | Expired) | (Pending, Paid | Failed)) {
                payment.status = to;
            }
        });
    }

    /// Changes a payment without the shop, as in the provider's dashboard.
    pub fn edit(&self, id: &str, change: impl FnOnce(&mut Payment)) {
        change(self.lock().payments.get_mut(id).expect("a payment"));
    }

    pub fn payment(&self, id: &str) -> Payment {
        self.lock().payments[id].clone()
    }

    pub fn payments(&self) -> Vec<Payment> {
        self.lock().payments.values().cloned().collect()
    }

    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap()
    }
}

impl State {
    fn receive(&mut self, call: Call) -> Option<Reply> {
        let treatment = self.treatments.pop_front().unwrap_or(Treatment::Serve);
        if let Treatment::Reject(status) = treatment {
            return Some(error(status, "rejected"));
        }
        if let Some(first) = call.key.as_ref().and_then(|key| self.keys.get_mut(key)) {
            return Some(if std::mem::take(&mut first.is_in_progress) {
                error(409, "a request with this key is in progress")
            } else if first.call == call {
                first.reply.clone()
            } else {
                error(400, "this key was used with other parameters")
            });
        }
        let reply = if treatment == Treatment::Crash { error(500, "internal error") } else { self.execute(&call) };
        let is_lost = treatment == Treatment::LoseResponse;
        if let Some(key) = call.key.clone() {
            self.keys.insert(key, Remembered { call, reply: reply.clone(), is_in_progress: is_lost });
        }
        (!is_lost).then_some(reply)
    }

    fn execute(&mut self, Call { method, path, body, .. }: &Call) -> Reply {
        if method == "POST" && path == "/payments" {
            return self.create(body).unwrap_or_else(|| error(400, "invalid amount, expires_at or metadata"));
        }
        let rest = path.strip_prefix("/payments/").unwrap_or_default();
        let (id, action) = rest.split_once('/').unwrap_or((rest, ""));
        let Some(payment) = self.payments.get_mut(id) else { return error(404, "no such payment") };
        let amount = body["amount"].as_u64().unwrap_or(0);
        match (method.as_str(), action, payment.status) {
            ("GET", "", _) => {}
            ("POST", "", _) => payment.metadata.extend(metadata(body).expect("valid metadata")),
            ("POST", "expire", Status::Open) => payment.status = Status::Expired,
            ("POST", "refunds", Status::Paid) if (1..=payment.amount - payment.refunded).contains(&amount) => {
                payment.refunded += amount;
                payment.refunded_by_shop += amount;
                return (201, json!({"status": "pending"}));
            }
            _ => return error(422, "the payment's state does not allow this"),
        }
        (200, json!(payment))
    }

    fn create(&mut self, body: &Value) -> Option<Reply> {
        let id = format!("pay_{:04}", self.payments.len());
        let expires_at =
            body["expires_at"].as_u64().filter(|at| (30 * 60..=24 * 3600).contains(&at.saturating_sub(now())))?;
        let (amount, metadata) = (body["amount"].as_u64()?, metadata(body)?);
        let currency = body["currency"].as_str().map(Into::into);
        let reply = json!({"id": id, "pay_at": format!("https://pay.example/{id}")});
        let payment = Payment {
            id,
            status: Status::Open,
            currency,
            subtotal: amount,
            amount,
            disputed: false,
            refunded: 0,
            refunded_by_shop: 0,
            expires_at,
            metadata,
        };
        self.payments.insert(payment.id.clone(), payment);
        Some((201, reply))
    }
}

fn metadata(body: &Value) -> Option<BTreeMap<String, String>> {
    let metadata: BTreeMap<String, String> = serde_json::from_value(body["metadata"].clone()).ok()?;
    metadata.values().all(|value| value.chars().count() <= 500).then_some(metadata)
}

fn error(status: u16, detail: &str) -> Reply {
    (status, json!({"detail": detail}))
}

/// Seconds since the Unix epoch.
pub fn now() -> u64 {
    UNIX_EPOCH.elapsed().expect("a clock that is set").as_secs()
}
