//! The table of doubts: for each refusal of an unclear write, the question for a person, and what the answers mean.

use catalog_model::v2::MAIN;

use self::Reply::{Condition, Field, OnShelf, Stop, SubtractWithdrawn};
use super::draft::{
    Draft,
    Subject::{
        self, Cancellation, Change, Count, Delivery, NewItem, Purchase, Reallocation, Return, ShipmentCancellation,
        Shop,
    },
};
use crate::{advice, problem::Problem};

struct Doubt {
    code: &'static str,
    about: &'static [Subject],
    /// A template, as for advice. `{given}` is the figure in the request, `{present}` the store's own, and `{shelf}`
    /// the refusal's location, or else main.
    question: &'static str,
    form: Form,
}

/// What a person answers with. No form has a default.
#[derive(Debug, Clone, Copy)]
pub enum Form {
    YesOrNo {
        yes: Reply,
        no: Reply,
    },
    /// The id of an order's line.
    Line,
    /// The code of a location.
    Location,
    Price,
    /// The units on a shelf.
    Count,
}

/// What a yes or a no does.
#[derive(Debug, Clone, Copy)]
pub enum Reply {
    /// Sets a field of the request. The words say the same on a command line.
    Field(&'static str, bool, &'static [&'static str]),
    /// Ends the command, and names the next step.
    Stop(&'static str),
    /// Turns the count into a count of the shelf.
    OnShelf,
    /// Makes the store's present figure the count's condition.
    Condition,
    /// Takes the sold units of a withdrawn item out of the request's figure.
    SubtractWithdrawn,
}

const COUNTED_SINCE: &str = "item {item_number} was counted{at_location} after these units left, and more were found \
    than expected: did that count include them? If nobody knows, answer y";

const DOUBTS: &[Doubt] = &[
    Doubt {
        code: "cancellation-unclear",
        about: &[Cancellation],
        question: "the order has {shipped} shipped: are they back on the shelf, and in no count since they left?",
        form: Form::YesOrNo {
            yes: Field("restock_shipped", true, &["--restock-shipped", "yes"]),
            no: Field("restock_shipped", false, &["--restock-shipped", "no"]),
        },
    },
    Doubt {
        code: "counted-since",
        about: &[Cancellation],
        question: COUNTED_SINCE,
        form: Form::YesOrNo {
            yes: Field("restock_shipped", false, &["--restock-shipped", "no"]),
            no: Field("restock_shipped", true, &["--restock-shipped", "yes"]),
        },
    },
    Doubt {
        code: "counted-since",
        about: &[Return],
        question: COUNTED_SINCE,
        form: Form::YesOrNo {
            yes: Field("restock", false, &["--no-restock"]),
            no: Field("restock", true, &["--restock"]),
        },
    },
    Doubt {
        code: "counted-since",
        about: &[ShipmentCancellation],
        question: COUNTED_SINCE,
        form: Form::YesOrNo {
            yes: Field("restock", false, &["--restock", "no"]),
            no: Field("restock", true, &["--restock", "yes"]),
        },
    },
    Doubt {
        code: "return-unclear",
        about: &[Return],
        question: "item {item_number} has units that are shipped, and others that are left to ship: is this a return \
            of shipped units?",
        form: Form::YesOrNo {
            yes: Field("unshipped", false, &["--shipped"]),
            no: Field("unshipped", true, &["--unshipped"]),
        },
    },
    Doubt {
        code: "price-unclear",
        about: &[Return],
        question: "item {item_number} was sold at different prices, or partly refunded: which line comes back?",
        form: Form::Line,
    },
    Doubt {
        code: "loss-unclear",
        about: &[Return, Reallocation],
        question: "item {item_number} is short of {owed}{at_location}: are the units that you write off missing? If \
            they are there, but damaged, answer n",
        form: Form::YesOrNo {
            yes: Field("missing", true, &["--missing", "yes"]),
            no: Field("missing", false, &["--missing", "no"]),
        },
    },
    Doubt {
        code: "delivery-unclear",
        about: &[Delivery],
        question: "{promised} are promised: does this delivery bring those units?",
        form: Form::YesOrNo {
            yes: Field("arrived", true, &["--arrived", "yes"]),
            no: Field("arrived", false, &["--arrived", "no"]),
        },
    },
    Doubt {
        code: "count-unclear",
        about: &[Count],
        question: "{promised} are promised: is your count of {given} all that lies on the shelf, sold or not?",
        form: Form::YesOrNo { yes: OnShelf, no: Stop("count all that lies on the shelf, and give --on-shelf") },
    },
    Doubt {
        code: "count-unclear",
        about: &[Count],
        question: "{committed} are sold and not shipped: does your count include them?",
        form: Form::YesOrNo { yes: OnShelf, no: Field("without_committed", true, &["--without-committed"]) },
    },
    Doubt {
        code: "withdrawn-committed",
        about: &[Count, NewItem],
        question: "the withdrawn item {item_number} had the same SKU, and has {committed} sold or held and not \
            shipped: does your figure of {given} include them?",
        form: Form::YesOrNo { yes: SubtractWithdrawn, no: Field("without_withdrawn", true, &["--without-withdrawn"]) },
    },
    Doubt {
        code: "condition-needed",
        about: &[Count],
        question: "item {item_number} has {present}{at_location} now: replace that with {given}? If units came or went \
            since you counted, answer n",
        form: Form::YesOrNo { yes: Condition, no: Stop("count again") },
    },
    Doubt {
        code: "count-needed",
        about: &[Change, Count],
        question: "the store has not followed the units of item {item_number}: how many lie on the shelf at {shelf}, \
            with those that are held, or sold and not shipped?",
        form: Form::Count,
    },
    Doubt {
        code: "price-needed",
        about: &[Change],
        question: "item {item_number} has no price: what does one unit cost?",
        form: Form::Price,
    },
    Doubt {
        code: "location-unclear",
        about: &[Purchase],
        question: "item {item_number} is on the shelves of several locations: from which one did the units leave?",
        form: Form::Location,
    },
    Doubt {
        code: "currency-unclear",
        about: &[Shop],
        question: "no price is converted, so a cost of 1250 stays 1250, whatever that is worth then: keep all prices \
            as they are?",
        form: Form::YesOrNo {
            yes: Field("keep_prices", true, &["--keep-prices"]),
            no: Stop("take the items off sale, change the currency, and then set their new prices"),
        },
    },
];

/// Returns the question for a refusal of `draft`, and the form of its answer: the first doubt whose template fits.
pub fn find(draft: &Draft, problem: &Problem) -> Option<(String, Form)> {
    let figure = draft.figure(problem);
    let place = if figure == "on_shelf" { "on the shelf" } else { "on hand" };
    let present = problem.fields[figure].as_u64().map(|units| format!("{units} {place}"));
    let mut known = problem.clone();
    known.fields["given"] = draft.part(problem)[figure].clone();
    known.fields["present"] = present.into();
    known.fields["shelf"] = problem.fields["location"].as_str().unwrap_or(MAIN).into();
    let mut doubts = DOUBTS.iter().filter(|doubt| doubt.code == problem.code && doubt.about.contains(&draft.subject));
    doubts.find_map(|doubt| Some((advice::fill(doubt.question, &known)?, doubt.form)))
}
