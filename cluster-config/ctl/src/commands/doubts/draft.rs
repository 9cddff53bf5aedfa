//! A write that answers can still change, with its keys.

use std::collections::BTreeMap;

use reqwest::Method;
use serde::Serialize;
use serde_json::{
    Value,
    value::{RawValue, to_raw_value},
};

use crate::{command_line::CommandLine, commands::body, http::StoreRequest, key::Key, problem::Problem};

/// What a write does. One refusal can have another answer for each.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub enum Subject {
    Cancellation,
    Change,
    Count,
    Delivery,
    NewItem,
    Purchase,
    Reallocation,
    Return,
    ShipmentCancellation,
    Shop,
    Withdrawal,
}

#[derive(Debug)]
pub struct Draft {
    pub subject: Subject,
    method: Method,
    pub(super) path: String,
    /// Null for a request without a body.
    pub body: Value,
    /// The item's options as they were first written. Their order matters, and `body` sorts them.
    options: Option<Box<RawValue>>,
    pub(super) key: Key,
    /// Set once no command line can say the answers. A retry with this key gets the remembered refusals, and asks
    /// again.
    asking_key: Option<Key>,
    is_answered: bool,
}

impl Draft {
    pub fn new(subject: Subject, method: Method, path: impl Into<String>, json: &impl Serialize, key: Key) -> Self {
        let written = body(json);
        let body = serde_json::from_slice(&written).expect("it was just written as JSON");
        let fields = serde_json::from_slice::<BTreeMap<String, Box<RawValue>>>(&written);
        let options = fields.ok().and_then(|mut fields| fields.remove("options"));
        Self { subject, method, path: path.into(), body, options, key, asking_key: None, is_answered: false }
    }

    /// Makes this one of several writes of a command, which is retried as a whole with `key`.
    #[must_use]
    pub fn part_of(self, key: &Key) -> Self {
        Self { asking_key: Some(key.clone()), ..self }
    }

    pub fn request(&self) -> StoreRequest {
        let json = self.body.as_object().map(|fields| {
            let raw = |value| to_raw_value(value).expect("a JSON value is JSON");
            let mut fields: BTreeMap<_, _> = fields.iter().map(|(name, value)| (name.as_str(), raw(value))).collect();
            fields.extend(self.options.clone().map(|options| ("options", options)));
            body(&fields)
        });
        StoreRequest::write(self.method.clone(), &self.path, json, &self.key.text).repeated(self.key.is_given)
    }

    /// Moves on to the key for the present body, because the store remembers its refusal under the last one.
    pub(super) fn renew_key(&mut self) {
        self.is_answered = true;
        self.key = self.key.for_answer(&body(&self.body));
    }

    /// The key for the command line that repeats this write.
    pub(super) fn retry_key(&self) -> &Key {
        self.asking_key.as_ref().unwrap_or(&self.key)
    }

    /// Whether a retry needs a person, who repeats an answer.
    pub(super) fn is_retried_by_hand(&self) -> bool {
        self.is_answered && self.asking_key.is_some()
    }

    /// Records an answer that no option can say.
    pub(super) fn retry_by_hand(&mut self) {
        self.is_answered = true;
        self.asking_key = Some(self.retry_key().clone());
    }

    /// Adds an answer's `options` to the command line for a retry, and drops the refused key from it. Returns false if
    /// a retry asks again instead.
    pub(super) fn record(&self, retry: &mut CommandLine, options: &[&str]) -> bool {
        if self.asking_key.is_some() {
            return false;
        }
        retry.remove("--key", |_| true);
        for word in options {
            retry.add_flag(word);
        }
        true
    }

    /// The row of a batch of counts that a refusal is about. `None` for any other write.
    fn row(&self, problem: &Problem) -> Option<usize> {
        let rows = self.body["counts"].as_array()?;
        let named = rows.iter().position(|row| row["location"] == problem.fields["location"]);
        Some(named.or_else(|| rows.iter().position(|row| row["without_withdrawn"] != true)).unwrap_or(0))
    }

    /// The part of the body that a refusal is about: a row of a batch, or else all of it.
    pub(super) fn part(&self, problem: &Problem) -> &Value {
        self.row(problem).map_or(&self.body, |at| &self.body["counts"][at])
    }

    pub(super) fn part_mut(&mut self, problem: &Problem) -> &mut Value {
        match self.row(problem) {
            Some(at) => &mut self.body["counts"][at],
            None => &mut self.body,
        }
    }

    /// The name of the field in which that part gives its units.
    pub(super) fn figure(&self, problem: &Problem) -> &'static str {
        let part = self.part(problem);
        ["on_shelf", "on_hand"].into_iter().find(|name| !part[name].is_null()).unwrap_or("quantity")
    }
}
