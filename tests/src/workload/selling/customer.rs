//! A customer who holds, buys, returns and cancels: sends requests, interprets the answers and records them.

use std::io;

use serde::Deserialize;
use tokio::time::Instant;
use uuid::Uuid;

use super::{
    super::buyer::{Answer, Buyer, is_valid_refusal},
    request::request,
};
use crate::history::{
    History, Item, Revision,
    selling::{Ask, Asked, HoldPage, Priced, Reply, Shown, StockRead},
};

/// Holds in one part of their list.
const PAGE: usize = 500;

/// A customer, at one front end at a time.
#[derive(Debug)]
pub(super) struct Customer {
    buyer: Buyer,
    began: Instant,
    pub history: History,
}

/// A hold or an order.
#[derive(Deserialize)]
struct Paper {
    lines: Vec<PaperLine>,
    revision: Revision,
}

#[derive(Deserialize)]
struct PaperLine {
    item_number: Item,
    quantity: u64,
    unit_cost: u64,
}

#[derive(Deserialize)]
struct Cancelled {
    order: Option<Paper>,
}

#[derive(Deserialize)]
struct Problem {
    r#type: String,
    item_number: Option<Item>,
}

#[derive(Deserialize)]
struct Stock {
    available: u64,
    held: u64,
    revision: Revision,
}

#[derive(Deserialize)]
struct Page {
    holds: Vec<Listed>,
    next: Option<Uuid>,
    revision: Revision,
}

#[derive(Deserialize)]
struct Listed {
    id: Uuid,
}

impl Customer {
    pub fn new(buyer: Buyer, began: Instant) -> Self {
        Self { buyer, began, history: History::default() }
    }

    /// What it did, with what its connection saw.
    pub fn finish(mut self) -> History {
        self.history.merge(self.buyer.history);
        self.history
    }

    pub fn next_front(&mut self) {
        self.buyer.next_front();
    }

    /// A request that has not been sent yet. Without an `id` it makes a hold or an order of its own.
    pub fn begin(&self, key: Uuid, id: Option<Uuid>, customer: Option<String>, ask: Ask) -> Asked {
        let now = self.began.elapsed();
        let (start, end, id) = (now, now, id.unwrap_or(key));
        Asked { key, id, customer, ask, replaces: None, start, end, tries: 0, revision: None, reply: Reply::Undone }
    }

    /// Sends a request once more. Returns whether the store has decided it.
    pub async fn send(&mut self, asked: &mut Asked) -> bool {
        let uncertain = asked.reply == Reply::Unknown;
        asked.tries += 1;
        let answer = self.exchange(asked).await;
        asked.end = self.began.elapsed();
        (asked.reply, asked.revision) = match answer {
            Ok(answer) => (self.interpret(asked, &answer), answer.revision),
            Err(error) => {
                self.buyer.unanswered(&error, format!("no answer to {asked:?}: {error}"));
                (Reply::Unknown, None)
            }
        };
        if uncertain && asked.reply == Reply::Undone {
            // An earlier try may have done what this one did not.
            asked.reply = Reply::Unknown;
        }
        asked.is_decided()
    }

    /// Sends a decided request again, at another front end if there is one, and records the answer.
    pub async fn repeat(&mut self, asked: &Asked) {
        self.buyer.next_front();
        let Ok(answer) = self.exchange(asked).await else { return };
        let reply = self.interpret(asked, &answer);
        if !matches!(reply, Reply::Undone | Reply::Unknown) {
            self.history.selling.repeats.push((asked.key, reply));
        }
    }

    async fn exchange(&mut self, asked: &Asked) -> io::Result<Answer> {
        let request = request(self.buyer.server(), asked);
        self.buyer.exchange(&request).await
    }

    fn interpret(&mut self, asked: &Asked, answer: &Answer) -> Reply {
        if is_valid_refusal(answer) {
            return if self.buyer.count_refusal(answer) { Reply::Unknown } else { Reply::Undone };
        }
        read_reply(asked, answer).unwrap_or_else(|| {
            self.buyer.record_unexpected(format!("{asked:?} was answered {answer}"));
            Reply::Unknown
        })
    }

    /// Reads the stock of an item. Returns the units on hand, if it was answered.
    pub async fn look_at_stock(&mut self, item: Item) -> Option<u64> {
        let answer = self.buyer.read(&format!("/v1/items/{item}/stock")).await?;
        match parse::<Stock>(&answer) {
            Some(Stock { available, held, revision }) => {
                let server = self.buyer.server().to_owned();
                self.history.selling.stocks.push(StockRead { server, item, revision, available, held });
                Some(available + held)
            }
            None => {
                self.buyer.record_unexpected(format!("the stock of {item} was answered {answer}"));
                None
            }
        }
    }

    /// Reads the holds with ids above `after`. Returns how many there are, if it was answered.
    pub async fn look_at_holds(&mut self, after: Uuid) -> Option<usize> {
        let start = self.began.elapsed();
        let answer = self.buyer.read(&format!("/v1/holds?limit={PAGE}&after={after}")).await?;
        let end = self.began.elapsed();
        let Some(Page { holds, next, revision }) = parse(&answer) else {
            self.buyer.record_unexpected(format!("the holds after {after} were answered {answer}"));
            return None;
        };
        let ids: Vec<Uuid> = holds.into_iter().map(|hold| hold.id).collect();
        let (count, upto) = (ids.len(), next.unwrap_or(Uuid::max()));
        self.history.selling.pages.push(HoldPage { start, end, revision, after, upto, ids });
        Some(count)
    }
}

fn parse<'a, T: Deserialize<'a>>(answer: &'a Answer) -> Option<T> {
    serde_json::from_slice(&answer.body).ok().filter(|_| answer.status < 300)
}

/// What an answer says of a request. `None` if no such request should get it.
fn read_reply(asked: &Asked, answer: &Answer) -> Option<Reply> {
    let shown = |paper: Paper| {
        let line = |line: &PaperLine| Priced { item: line.item_number, units: line.quantity, cost: line.unit_cost };
        Shown { revision: paper.revision, lines: paper.lines.iter().map(line).collect() }
    };
    let paper = || parse(answer).map(shown);
    match (&asked.ask, answer.status) {
        (Ask::Hold(..), 201) | (Ask::Extend(_), 200) => paper().map(Reply::Held),
        (Ask::Order(_) | Ask::BuyHold, 201) | (Ask::Return(..), 200) => paper().map(Reply::Order),
        (Ask::Cancel, 200) => {
            let Cancelled { order } = parse(answer)?;
            Some(order.map_or(Reply::Done, |order| Reply::Order(shown(order))))
        }
        (Ask::Release, 204) | (Ask::SetCost(..) | Ask::AddStock(..) | Ask::SetLimit(..) | Ask::Count(_), 200) => {
            Some(Reply::Done)
        }
        (_, 404 | 409) => {
            let Problem { r#type: code, item_number } = serde_json::from_slice(&answer.body).ok()?;
            let code = code.rsplit('/').next().unwrap_or_default().to_owned();
            refusals(asked).contains(&code.as_str()).then_some(Reply::Refused(code, item_number))
        }
        _ => None,
    }
}

/// The codes with which the store may refuse a request.
fn refusals(asked: &Asked) -> &'static [&'static str] {
    match &asked.ask {
        Ask::Hold(..) => {
            &["out-of-stock", "price-changed", "limit-reached", "cancelled", "no-such-hold", "already-bought"]
        }
        Ask::Order(_) => &["out-of-stock", "price-changed", "limit-reached", "cancelled"],
        Ask::BuyHold => &["out-of-stock", "limit-reached", "no-such-hold"],
        Ask::Extend(_) | Ask::Release => &["no-such-hold", "already-bought"],
        Ask::Return(..) => &["not-bought", "no-such-order"],
        Ask::AddStock(..) => &["below-zero"],
        Ask::Count(count) => match (count.end_holds, count.if_on_hand) {
            (true, None) if count.overwrite => &[],
            (true, None) => &["condition-needed"],
            (true, Some(_)) => &["stock-changed"],
            (false, None) if count.overwrite => &["below-held"],
            (false, None) => &["below-held", "condition-needed"],
            (false, Some(_)) => &["stock-changed", "below-held"],
        },
        Ask::Cancel | Ask::SetCost(..) | Ask::SetLimit(..) => &[],
    }
}
