//! The careless habit: a client leaves out a field that says what its request means, and gives it only when a refusal
//! asks for it. It books what it meant, so the checks notice a wrong guess, and a refusal that changed something.

use anyhow::ensure;
use rand::{RngExt, seq::IteratorRandom};
use reqwest::Method;
use serde_json::Value;

use super::caller::{Caller, Reply};
use crate::release::Mix;

/// The refusal that a count without a condition gets in any state.
const CONDITION_NEEDED: &str = "condition-needed";

/// The fields that may be left out, each with the refusal that asks for it.
const ANSWERS: [(&str, &str); 7] = [
    ("arrived", "delivery-unclear"),
    ("restock_shipped", "cancellation-unclear"),
    ("unshipped", "return-unclear"),
    ("without_committed", "count-unclear"),
    ("if_on_hand", CONDITION_NEEDED),
    ("if_on_shelf", CONDITION_NEEDED),
    ("overwrite", CONDITION_NEEDED),
];

impl Caller {
    /// As [`Caller::write`], but at times it first tries without one of the body's answers. It never does so where the
    /// store may be at the earlier level, which guesses.
    pub async fn write_carelessly(&mut self, method: Method, path: &str, body: &Value) -> anyhow::Result<Reply> {
        let is_careless = self.shared.mix == Mix::Unmixed && self.rng.random();
        let given = ANSWERS.into_iter().filter(|(field, _)| is_careless && body.get(field).is_some());
        if let Some((field, question)) = given.choose(&mut self.rng) {
            let mut unclear = body.clone();
            unclear.as_object_mut().expect("it has a field").remove(field);
            let reply = self.write(method.clone(), path, &unclear).await?;
            if !reply.is(question) {
                ensure!(question != CONDITION_NEEDED || !reply.is_success(), "{} was accepted", reply.request);
                return Ok(reply);
            }
            self.note_question(question);
        }
        self.write(method, path, body).await
    }

    pub fn note_question(&self, code: &'static str) {
        *self.history().questions.entry(code).or_default() += 1;
    }
}
