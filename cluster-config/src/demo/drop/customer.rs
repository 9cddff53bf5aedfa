//! A customer in the limited-sale demo: joins the waiting list once, polls it, and pays when called. Uses only the
//! public HTTP API.

use std::{cell::Cell, time::Duration};

use anyhow::{Context, bail, ensure};
use reqwest::Method;
use serde::Deserialize;
use serde_json::json;
use tokio::time::{Instant, sleep};

use super::{
    checks::{Fate, Place, Visit, name},
    client::{Answer, Client},
};
use crate::demo::{REPORT_BUG, SEE_LOGS};

pub(super) const PRICE: u64 = 40;
/// How long a customer has to claim a turn. It must not expire while up to a million customers read their tickets over
/// a few connections.
const CLAIM_SECONDS: u32 = 3_600;
const PAYMENT_SECONDS: u32 = 600;
/// One in `LEAVES_SILENTLY` customers abandons the hold without paying or releasing it.
const LEAVES_SILENTLY: u64 = 10;
/// The duration of an abandoned hold. It is short, because all other customers wait for it to expire.
const ABANDONED_SECONDS: u32 = 1;
const POLL_INTERVAL: Duration = Duration::from_millis(100);
const LIST_TIMEOUT: Duration = Duration::from_secs(300);

/// The state that all customers of one sale share.
pub(super) struct Sale {
    pub client: Client,
    pub item_number: u64,
    /// The highest ticket that any customer has seen the waiting list call.
    called: Cell<u64>,
    /// The lowest revision at which the waiting list was seen to count an entry as sold out.
    pub first_sold_out: Cell<Option<u64>>,
    /// Whether any customer has seen the waiting list empty.
    pub is_over: Cell<bool>,
    pub sold: Cell<u64>,
}

#[derive(Debug, Deserialize)]
struct Hold {
    id: String,
    state: String,
    ticket: Option<u64>,
    revision: u64,
}

#[derive(PartialEq, Deserialize)]
struct Order {
    id: String,
    revision: u64,
}

#[derive(Debug, Deserialize)]
struct List {
    state: String,
    waiting: u64,
    called: u64,
    sold_out: u64,
}

impl Sale {
    pub fn new(client: Client, item_number: u64) -> Self {
        let (called, first_sold_out, is_over, sold) = Default::default();
        Self { client, item_number, called, first_sold_out, is_over, sold }
    }

    pub async fn join_early(&self, customer: u64) -> anyhow::Result<()> {
        let place = self.join(customer).await?;
        let waits = place.state == "waiting" && place.ticket.is_none();
        ensure!(waits, "before the opening, somebody got {place:?}: {REPORT_BUG}");
        Ok(())
    }

    pub async fn join_late(&self, customer: u64) -> anyhow::Result<Place> {
        Ok(Place { customer, is_early: false, ticket: self.join(customer).await?.ticket()? })
    }

    pub async fn until_drawn(&self) -> anyhow::Result<()> {
        self.watch(|list| list.state == "open").await.context("the draw does not end")
    }

    pub async fn read_ticket(&self, customer: u64) -> anyhow::Result<Place> {
        Ok(Place { customer, is_early: true, ticket: self.read(customer).await?.read::<Hold>()?.ticket()? })
    }

    /// Waits until the customer's ticket is called, and tries to pay if the customer got a hold.
    pub async fn finish(&self, place: Place) -> anyhow::Result<Visit> {
        let Place { customer, ticket, .. } = place;
        if ticket > self.called.get() {
            self.watch(|list| ticket <= list.called).await.with_context(|| format!("ticket {ticket} is not called"))?;
        }
        let answer = self.read(customer).await?;
        let hold: Hold = answer.read()?;
        let fate = match hold.state.as_str() {
            "held" => self.pay(customer, &hold).await?,
            "sold-out" => Fate::SoldOut { told: answer.revision()? },
            _ => bail!("customer {customer} was called, and found {hold:?}: {REPORT_BUG}"),
        };
        Ok(Visit { place, last_ticket: hold.ticket()?, fate })
    }

    async fn join(&self, customer: u64) -> anyhow::Result<Hold> {
        let name = name(customer);
        let body = json!({
            "lines": [{"item_number": self.item_number, "quantity": 1, "max_unit_cost": PRICE}],
            "customer": name, "wait": true, "seconds": CLAIM_SECONDS, "claim_seconds": CLAIM_SECONDS,
        });
        self.client.send(Method::POST, "/v1/holds", Some(&name), Some(body)).await?.read()
    }

    async fn read(&self, customer: u64) -> anyhow::Result<Answer> {
        self.client.send(Method::GET, &format!("/v1/holds/{}?read=linearizable", name(customer)), None, None).await
    }

    async fn watch(&self, is_reached: impl Fn(&List) -> bool) -> anyhow::Result<()> {
        let path = format!("/v1/items/{}/waiting-list", self.item_number);
        let began = Instant::now();
        loop {
            let answer = self.client.send(Method::GET, &path, None, None).await?;
            let list: List = answer.read()?;
            self.called.set(self.called.get().max(list.called));
            self.is_over.set(self.is_over.get() || list.waiting == 0);
            if list.sold_out > 0 {
                self.first_sold_out.set(Some(answer.revision()?.min(self.first_sold_out.get().unwrap_or(u64::MAX))));
            }
            if is_reached(&list) {
                return Ok(());
            }
            let seconds = LIST_TIMEOUT.as_secs();
            ensure!(began.elapsed() < LIST_TIMEOUT, "after {seconds} s the waiting list is still {list:?}: {SEE_LOGS}");
            sleep(POLL_INTERVAL).await;
        }
    }

    async fn pay(&self, customer: u64, hold: &Hold) -> anyhow::Result<Fate> {
        let path = format!("/v1/holds/{}", hold.id);
        let served = hold.revision;
        let claim = |seconds: u32| self.client.send(Method::PATCH, &path, None, Some(json!({"seconds": seconds})));
        if customer.is_multiple_of(LEAVES_SILENTLY) {
            let answer = claim(ABANDONED_SECONDS).await?;
            // If the request was retried, the hold may already have expired.
            if !answer.is_refused_as("no-such-hold") {
                answer.success()?;
            }
            return Ok(Fate::NotPaid { served });
        }
        claim(PAYMENT_SECONDS).await?.success()?;
        if customer.is_multiple_of(2) {
            self.client.send(Method::DELETE, &path, None, None).await?.success()?;
            return Ok(Fate::NotPaid { served });
        }
        let buy = async || self.client.send(Method::POST, &format!("{path}/order"), None, None).await?.read::<Order>();
        let order = buy().await?;
        self.sold.set(self.sold.get() + 1);
        // Buy the hold a second time, as when a payment provider notifies the shop twice.
        ensure!(
            order.id == hold.id && buy().await? == order,
            "hold {} did not become one order: {REPORT_BUG}",
            hold.id
        );
        Ok(Fate::Bought { served, paid: order.revision })
    }
}

impl Hold {
    fn ticket(&self) -> anyhow::Result<u64> {
        self.ticket.with_context(|| format!("a place has no ticket after the opening: {self:?}; {REPORT_BUG}"))
    }
}
