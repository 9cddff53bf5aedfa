//! The form in which a refusal is declared.

use catalog_model::v2::{
    BasketFault, BasketRefusal, Outcome, RowFault, WarehouseFault, WarehouseRefusal, WebhookFault,
};

use crate::problem::Problem;

/// One error code of the HTTP interface, with everything that is derived from it.
#[derive(Debug, PartialEq, Eq)]
pub struct Refusal {
    /// The stable code, such as `out-of-stock`. It is also the label of the refusal in metrics.
    pub code: &'static str,
    pub status: u16,
    /// The OpenAPI operations that can respond with this refusal, separated by spaces: operation ids, or the groups
    /// `STORE`, `GUARDED`, `WRITES`, `BODIES` and `TYPED_BODIES`.
    pub operations: &'static str,
    /// What happened, in Markdown whose links are relative to `docs/developer`.
    pub meaning: &'static str,
    /// What the client should do next, in Markdown whose links are relative to `docs/developer`.
    pub remedy: &'static str,
    /// What catalogctl prints instead of the HTTP message: the first template whose fields the response has. `{name}`
    /// inserts a field, and `{?name}` only requires the field.
    pub catalogctl: &'static [&'static str],
}

impl Refusal {
    /// Returns a problem with this refusal's status and code, and `detail` as its message.
    pub fn because(&self, detail: impl Into<String>) -> Problem {
        Problem::new(self.status, self.code, detail)
    }

    /// Returns the 429 or 503 for a write that was not attempted. `cause` is also the field `reason`, for clients that
    /// know about earlier attempts and replace `advice` with their own.
    pub fn not_attempted(&self, cause: &str, advice: &str) -> Problem {
        self.because(format!("{cause}; {advice}")).with("reason", cause)
    }

    /// The meaning and the remedy without links, for readers who do not have the manual at the same address.
    pub fn description(&self) -> String {
        let text = format!("{} {}", self.meaning, self.remedy);
        let mut parts = text.split("](");
        let first = parts.next().into_iter();
        let after_links = parts.filter_map(|part| Some(part.split_once(')')?.1));
        first.chain(after_links).collect::<String>().replace('[', "")
    }
}

/// An outcome with its nested fault brought to the top, so that one pattern can name any reason for a refusal.
#[derive(Clone, Copy)]
pub(super) enum Cause<'a> {
    Plain(&'a Outcome),
    Row(RowFault),
    Webhook(WebhookFault),
    Basket(BasketFault, &'a BasketRefusal),
    Warehouse(WarehouseFault, &'a WarehouseRefusal),
}

impl<'a> Cause<'a> {
    pub(super) fn of(outcome: &'a Outcome) -> Self {
        match outcome {
            Outcome::Annotated(annotated) => Self::of(&annotated.outcome),
            Outcome::RowRefused { fault, .. } => Self::Row(*fault),
            Outcome::WebhookRefused(refusal) => Self::Webhook(refusal.fault),
            Outcome::BasketRefused(refusal) => Self::Basket(refusal.fault, refusal),
            Outcome::WarehouseRefused(refusal) => Self::Warehouse(refusal.fault, refusal),
            _ => Self::Plain(outcome),
        }
    }
}

/// The refusals that one file declares. They form one table of `docs/developer/errors.md`.
pub(super) struct Topic {
    pub refusals: &'static [&'static Refusal],
    /// Finds the refusal of a cause without formatting its message, which metrics do not need.
    pub refusal_of: fn(Cause<'_>) -> Option<&'static Refusal>,
    pub problem_of: fn(Cause<'_>) -> Option<Problem>,
}

/// Declares the refusals of one topic: a [`Refusal`] constant for each, and the [`Topic`] that lists them.
///
/// A refusal that the rules decide ends with its cases, each written `(pattern) => [fields] "message", arguments;`. The
/// pattern matches a [`Cause`]. A field is a variable of the pattern, or `name = value`. The response has each field
/// that is not null, and the message can use it. Any other refusal gets its message from the code that detects the
/// fault, which calls [`Refusal::because`].
macro_rules! refusals {
    ($($name:ident = $status:literal $code:literal {
        $(operations: $operations:literal,)?
        meaning: $meaning:literal,
        remedy: $remedy:literal,
        $(catalogctl: $advice:literal,)*
        $(($($pattern:tt)*) => [$($field:ident $(= $value:expr)?),*] $message:literal $(, $argument:expr)*;)*
    })*) => {
        $(
            #[doc = concat!("The refusal `", $code, "`.")]
            pub const $name: super::Refusal = super::Refusal {
                code: $code,
                status: $status,
                operations: concat!($($operations)?),
                meaning: $meaning,
                remedy: $remedy,
                catalogctl: &[$($advice),*],
            };
        )*

        // Finding the refusal uses none of a pattern's variables, and a topic may have no patterns at all.
        #[allow(unused_variables, unused_imports)]
        pub(super) const TOPIC: super::declaration::Topic = {
            use super::declaration::Cause::*;
            super::declaration::Topic {
                refusals: &[$(&$name),*],
                refusal_of: |cause| match cause {
                    $($($($pattern)* => Some(&$name),)*)*
                    _ => None,
                },
                problem_of: |cause| match cause {
                    $($($($pattern)* => {
                        $($(let $field = $value;)?)*
                        let problem = $name.because(format!($message $(, $argument)*));
                        Some(problem $(.with_some(stringify!($field), &$field))*)
                    })*)*
                    _ => None,
                },
            }
        };
    };
}
pub(super) use refusals;
