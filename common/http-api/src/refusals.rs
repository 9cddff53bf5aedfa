//! Every refusal of the HTTP interface, each declared once in the file of its topic.
//!
//! The response, the OpenAPI description, the tables of `docs/developer/errors.md`, the labels of metrics and the
//! advice of catalogctl are all derived from the declaration. `docs/contributor/extending.md` has the steps for a new
//! refusal.

mod access;
mod baskets;
mod channels;
mod declaration;
mod doubts;
mod items;
mod orders;
mod requests;
mod streams;
mod subjects;
mod temporary;
#[cfg(test)]
mod tests;
mod unanswered;
mod waiting_lists;
mod warehouse;

use catalog_model::v2::{Absence, Outcome, WarehouseFault, WarehouseRefusal};

use self::declaration::{Cause, Topic};
pub(crate) use self::subjects::item_at;
pub use self::{
    access::*, baskets::*, channels::*, declaration::Refusal, doubts::*, items::*, orders::*, requests::*, streams::*,
    temporary::*, unanswered::*, waiting_lists::*, warehouse::*,
};
use crate::problem::{Problem, of_row};

/// The message for a command that took effect, but whose result is of a later release than this server.
pub(crate) const UNREADABLE: &str = "the request took effect, but this server is too old to read the result: upgrade \
    it, and retry with the same Idempotency-Key";

/// The message for a request that the operator has blocked. It cannot rule out an earlier attempt, because the leader
/// does not look for one with every kind of request.
pub(crate) const BLOCKED: &str = "the store's operator has blocked this request, because it triggers a bug in the \
    store. This attempt did nothing, but an earlier one may have taken effect. Do not retry it: contact the operator";

/// The topics in the order of their tables in `docs/developer/errors.md`.
const TOPICS: [Topic; 11] = [
    requests::TOPIC,
    access::TOPIC,
    orders::TOPIC,
    waiting_lists::TOPIC,
    baskets::TOPIC,
    items::TOPIC,
    warehouse::TOPIC,
    channels::TOPIC,
    doubts::TOPIC,
    streams::TOPIC,
    temporary::TOPIC,
];

impl Refusal {
    /// All declared refusals, topic by topic.
    pub fn all() -> impl Iterator<Item = &'static Self> {
        TOPICS.into_iter().flat_map(|topic| topic.refusals).copied()
    }

    /// Finds the refusal that has this code. `None` for a code of a later release.
    pub fn with_code(code: &str) -> Option<&'static Self> {
        Self::all().find(|refusal| refusal.code == code)
    }

    /// Finds the refusal that the rules have decided. An outcome that is no refusal gives `invalid`.
    pub fn of(outcome: &Outcome) -> &'static Self {
        TOPICS.iter().find_map(|topic| (topic.refusal_of)(Cause::of(outcome))).unwrap_or(&INVALID)
    }
}

/// The problem for an outcome without effect, or for one that this server cannot read; `None` for a success.
pub fn refusal_of(outcome: &Outcome) -> Option<Problem> {
    if outcome.took_effect() {
        return matches!(outcome, Outcome::Unrecognized(_)).then(|| OUTCOME_UNKNOWN.because(UNREADABLE));
    }
    Some(match outcome {
        Outcome::RowRefused { index, .. } => of_row(*index as usize, declared_problem(outcome)),
        _ => declared_problem(outcome),
    })
}

fn declared_problem(outcome: &Outcome) -> Problem {
    let cause = Cause::of(outcome);
    match TOPICS.iter().find_map(|topic| (topic.problem_of)(cause)) {
        Some(problem) => subjects::with_subject(problem, cause),
        None => declared_problem(&Outcome::Invalid),
    }
}

/// The problem for any outcome other than the success that a command expects.
pub(crate) fn refusal(outcome: &Outcome) -> Problem {
    refusal_of(outcome).unwrap_or_else(|| declared_problem(&Outcome::Invalid))
}

/// The problem for a refused addition or change of a single item, whose message names no row.
pub(crate) fn item_refusal(outcome: &Outcome) -> Problem {
    match outcome {
        Outcome::RowRefused { .. } => declared_problem(outcome),
        Outcome::BasketRefused(_) => refusal(outcome),
        _ => import_refusal(outcome),
    }
}

/// The problem for a refused import. An import counts nothing, so `below-held` means that it turns tracking on. A
/// refusal about a kit names the row, because the row may have no item yet.
pub(crate) fn import_refusal(outcome: &Outcome) -> Problem {
    let problem = refusal(outcome);
    let detail = match (outcome, problem.members.get("index")) {
        (Outcome::BelowHeld { item_number, on_hand, held }, _) => format!(
            "item {item_number} cannot be tracked with {on_hand} on hand and {held} held, and nothing was done: count \
             its stock or release holds first"
        ),
        (Outcome::BasketRefused(_), Some(index)) => format!("row {index}: {}", problem.detail),
        _ => return problem,
    };
    Problem { detail, ..problem }
}

/// The 409 for a request that needs a feature level which the replicas have not reached.
pub fn upgrade_required() -> Problem {
    refusal(&Outcome::UpgradeRequired { level: 0 })
}

/// The 404 for a hold, with what became of it, or the 409 for a waiting-list entry that has no units.
pub fn absent_hold(absence: Absence) -> Problem {
    refusal(&Outcome::NoSuchHold(absence))
}

pub(crate) fn absent_order(absence: Absence) -> Problem {
    if absence == Absence::Cancelled {
        return NO_SUCH_ORDER
            .because("the order was cancelled before it was placed: to order after all, use a new Idempotency-Key")
            .with("cancelled", true);
    }
    no_such_order()
}

/// The 404 for an order id that the store does not have.
pub fn no_such_order() -> Problem {
    refusal(&Outcome::NoSuchOrder)
}

/// The 404 for a location code that the shop does not have.
pub fn no_such_location(code: &str) -> Problem {
    let mut unknown = WarehouseRefusal::new(WarehouseFault::NoSuchLocation);
    unknown.location = Some(code.into());
    refusal(&Outcome::WarehouseRefused(unknown))
}
