//! Sends a write that the store may refuse as unclear. At a terminal, it asks the refusal's question, and sends the
//! write again with the answer. A script gets the refusal, whose advice names the option.

mod draft;
mod table;
mod typed;

use serde_json::Value;

pub use self::draft::{Draft, Subject};
use self::table::{Form, Reply};
use super::Tools;
use crate::{
    failure::{Exit, Failure},
    http::{Answer, RequestError},
    key::Key,
    output::note,
    problem::Problem,
    prompt,
};

/// The most questions about one write. A count asks up to three for each of a shop's locations.
const MAX_QUESTIONS: usize = 300;

/// Why a write has not succeeded.
#[derive(Debug)]
pub enum Stop {
    Request(RequestError),
    /// The person gave no answer, or one that ends the command.
    Person(Failure),
}

impl From<Failure> for Stop {
    fn from(failure: Failure) -> Self {
        Self::Person(failure)
    }
}

impl Stop {
    /// Converts this into the command's failure. `failed` does that for a request, given the key for a retry.
    pub fn into_failure(self, draft: &Draft, failed: impl FnOnce(RequestError, &Key) -> Failure) -> Failure {
        match self {
            Self::Person(failure) => failure,
            Self::Request(error) => match failed(error, draft.retry_key()) {
                unknown @ Failure::Exit(Exit::Unknown, _) if draft.is_retried_by_hand() => {
                    unknown.and("; run it at a terminal, and give the same answers")
                }
                other => other,
            },
        }
    }
}

/// Whether a person can be asked about this refusal of `draft`.
pub fn can_ask_about(draft: &Draft, problem: &Problem) -> bool {
    prompt::can_ask() && table::find(draft, problem).is_some()
}

/// As [`send`]. If the outcome is unknown, the failure says how to retry with the write's key.
pub async fn write(tools: &mut Tools, draft: &mut Draft) -> Result<Answer, Failure> {
    let sent = send(tools, draft).await;
    sent.map_err(|stop| stop.into_failure(draft, |error, key| tools.write_failed(error, key)))
}

/// Sends a write until the store has no more questions. Afterwards `draft` has the answers.
pub async fn send(tools: &mut Tools, draft: &mut Draft) -> Result<Answer, Stop> {
    let mut asked = 0;
    loop {
        let error = match tools.write(&draft.request()).await {
            Ok(answer) => {
                if asked > 0 && draft.key.is_given && draft.subject == Subject::Purchase {
                    note(format_args!("your key stays refused, so the order has the key {}", draft.key.text));
                }
                return Ok(answer);
            }
            Err(error) => error,
        };
        let is_answered = match &error {
            RequestError::Refused { problem, .. } if asked < MAX_QUESTIONS => ask(tools, draft, problem).await?,
            _ => false,
        };
        if !is_answered {
            return Err(Stop::Request(error));
        }
        draft.renew_key();
        asked += 1;
    }
}

/// Asks a refusal's question, and puts the answer into `draft`. Returns false if there is nothing or nobody to ask.
async fn ask(tools: &mut Tools, draft: &mut Draft, problem: &Problem) -> Result<bool, Stop> {
    let Some((question, form)) = table::find(draft, problem).filter(|_| prompt::can_ask()) else { return Ok(false) };
    match form {
        Form::YesOrNo { yes, no } => {
            let reply = if prompt::yes_or_no(question)? { yes } else { no };
            apply(tools, draft, problem, reply)?;
        }
        Form::Line => return Ok(typed::line(tools, draft, problem, &question).await?),
        Form::Location => typed::location(tools, draft, problem, &question).await?,
        Form::Price => typed::price(tools, draft, &question).await?,
        Form::Count => typed::count(tools, draft, problem, &question).await?,
    }
    Ok(true)
}

fn apply(tools: &mut Tools, draft: &mut Draft, problem: &Problem, reply: Reply) -> Result<(), Failure> {
    match reply {
        Reply::Field(name, value, options) => {
            draft.part_mut(problem)[name] = value.into();
            draft.record(&mut tools.retry, options);
        }
        Reply::Stop(next_step) => return Err(Failure::refused(format_args!("nothing was changed: {next_step}"))),
        Reply::OnShelf => {
            let count = draft.part_mut(problem);
            count["on_shelf"] = count["on_hand"].take();
            if let Value::Object(fields) = count {
                fields.remove("on_hand");
                fields.remove("without_committed");
            }
            if draft.record(&mut tools.retry, &["--on-shelf"]) {
                tools.retry.remove_flag("--without-committed");
            }
        }
        Reply::Condition => {
            let figure = draft.figure(problem);
            let present = &problem.fields[figure];
            draft.part_mut(problem)[format!("if_{figure}")] = present.clone();
            draft.record(&mut tools.retry, &[&format!("--if-{}", figure.replace('_', "-")), &present.to_string()]);
        }
        Reply::SubtractWithdrawn => {
            let figure = draft.figure(problem);
            let sold = problem.fields["committed"].as_u64().unwrap_or(0);
            let part = draft.part_mut(problem);
            part[figure] = part[figure].as_u64().unwrap_or(0).saturating_sub(sold).into();
            part["without_withdrawn"] = true.into();
            draft.retry_by_hand();
        }
    }
    Ok(())
}
