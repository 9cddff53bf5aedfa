//! Checks that the declared refusals cover all outcomes of the rules, and agree with OpenAPI and the manual.

use std::collections::BTreeSet;

use catalog_model::{
    encoding::decode_first,
    v2::{BasketRefusal, WebhookRefusal},
};
use serde::de::DeserializeOwned;

use super::*;
use crate::{openapi::problems::names_of, routes::ROUTES};

/// One value of each variant, found by decoding each variant number, so that a new variant is tested at once.
fn variants<T: DeserializeOwned>() -> Vec<T> {
    let decoded = |number: u8| Some(decode_first(&[&[number][..], &[0; 200]].concat()).ok()?.0);
    (0..=100).filter_map(decoded).collect()
}

fn refused_outcomes() -> Vec<Outcome> {
    let mut all = variants::<Outcome>();
    all.extend(variants().into_iter().map(Outcome::NoSuchHold));
    all.extend(variants().into_iter().map(|fault| Outcome::RowRefused { index: 0, fault }));
    all.extend(variants().into_iter().map(|fault| Outcome::WebhookRefused(WebhookRefusal::new(fault))));
    all.extend(variants().into_iter().map(|fault| Outcome::BasketRefused(BasketRefusal::new(fault).into())));
    all.extend(variants().into_iter().map(|fault| Outcome::WarehouseRefused(WarehouseRefusal::new(fault))));
    all.retain(|outcome| !outcome.took_effect());
    all
}

#[test]
fn each_refusal_of_the_rules_is_declared_with_fields_of_the_schema() {
    let schema = serde_json::to_value(<crate::json::Problem as utoipa::PartialSchema>::schema()).unwrap();
    let outcomes = refused_outcomes();
    assert!(outcomes.len() > 85, "only {} outcomes were decoded", outcomes.len());
    for outcome in outcomes {
        let topics = TOPICS.iter().filter(|topic| (topic.refusal_of)(Cause::of(&outcome)).is_some());
        assert_eq!(topics.count(), 1, "{outcome:?} needs a case in exactly one file of refusals/");
        let problem = refusal(&outcome);
        assert_eq!(problem.code, Refusal::of(&outcome).code);
        for field in problem.members.keys() {
            assert!(schema["properties"][field].is_object(), "json::Problem lacks the field {field}");
        }
    }
}

#[test]
fn codes_are_unique_and_operations_exist() {
    let codes = BTreeSet::from_iter(Refusal::all().map(|refusal| refusal.code));
    assert_eq!(codes.len(), Refusal::all().count());
    let known = BTreeSet::from_iter(ROUTES.iter().flat_map(names_of));
    for refusal in Refusal::all() {
        for name in refusal.operations.split_whitespace() {
            assert!(known.contains(name), "{} names the unknown operation {name}", refusal.code);
        }
    }
}

#[test]
fn a_description_has_the_text_of_its_links() {
    let expected = "The shop does not use shipments. Turn them on first.";
    assert_eq!(SHIPMENTS_OFF.description(), expected);
}

/// `UPDATE=yes make test ONLY=tables_of_errors` rewrites the tables.
#[test]
fn the_tables_of_errors_in_the_manual_are_the_declared_ones() {
    const HEAD: &str = "| status | code | what happened | what to do |\n|---|---|---|---|\n";
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/developer/errors.md");
    let page = std::fs::read_to_string(path).unwrap();
    let mut parts = page.split(HEAD);
    let mut expected = parts.next().unwrap().to_owned();
    assert_eq!(parts.clone().count(), TOPICS.len(), "errors.md needs one table for each topic");
    for (part, topic) in parts.zip(TOPICS) {
        expected += HEAD;
        for Refusal { status, code, meaning, remedy, .. } in topic.refusals {
            expected += &format!("| {status} | `{code}` | {meaning} | {remedy} |\n");
        }
        expected.extend(part.split_inclusive('\n').skip_while(|line| line.starts_with('|')));
    }
    if std::env::var_os("UPDATE").is_some_and(|update| update == "yes") {
        return std::fs::write(path, expected).unwrap();
    }
    assert!(page == expected, "errors.md is outdated: run UPDATE=yes make test ONLY=tables_of_errors");
}
