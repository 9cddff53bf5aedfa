//! `change` and `withdraw`, for one item or for many.

use std::collections::BTreeSet;

use http_api::json::{Item, ItemChange};
use plain_text::first_of;
use reqwest::Method;
use serde::Serialize;

use super::{
    Tools, change_batches,
    change_plan::ChangePlan,
    doubts::{self, Draft, Subject},
    effects, items, selection, waiting,
};
use crate::{
    cli::{Change, ItemRef, Withdraw},
    failure::Failure,
    http::{Answer, StoreRequest, path_with},
    key::Key,
    output::{many, warn},
    prompt,
};

pub async fn change(tools: &mut Tools, args: &Change) -> Result<(), Failure> {
    let key = args.key.get();
    let profile = args.profile.patch();
    effects::check_opening(&profile, &key, None)?;
    let change = ItemChange {
        title: args.title.clone(),
        topic: args.topic.clone(),
        cost: tools.cost_of(args.price.as_deref(), &key).await?.or(args.cost).map(Into::into),
        per_customer: args.per_customer.map(|limit| limit.0.map(Into::into)),
        ..ItemChange::default()
    };
    waiting::pin_opening(&mut tools.retry, profile.opens_at_ms.flatten());
    let change = change.with_profile(&profile);
    if change == ItemChange::default() {
        return Err(Failure::usage("say what to change, such as --title or --price: see catalogctl change --help"));
    }
    if let Some(item) = args.selection.single() {
        return change_one(tools, item, &change, &key).await;
    }
    if change.sku.iter().chain(&change.source_id).any(Option::is_some) {
        return Err(Failure::usage("SKUs and source ids must be unique: change one item at a time"));
    }
    let mut items = selection::items(tools, &args.selection).await?;
    // A kit's parts decide whether it is tracked, so skip kits if only `--tracked` changes. If other fields change too,
    // send the request and report each kit's refusal, so that those changes are not silently dropped.
    if change == (ItemChange { tracked: change.tracked, ..ItemChange::default() }) {
        skip_kits(&mut items);
    }
    let stored: Vec<_> = items.iter().cloned().map(import_plan::stored).collect();
    let plan = ChangePlan::new(&stored, &change);
    if args.selection.preview {
        plan.show(tools).await;
        return selection::preview(tools, &items, "changed");
    }
    check(&change, &key, &items)?;
    plan.confirm(tools, args.selection.yes).await?;
    let concerned = if effects::concerns_customers(&change) { &items[..] } else { &[] };
    let places = effects::places_of(&tools.store, concerned).await;
    let left = change_batches::send(tools, &items, &change, &key).await?;
    let changed = items.len();
    let draft = |number, key| draft_of_change(number, &change, key);
    selection::send_each(tools, &left, changed - left.len(), &key, "changed", draft).await?;
    let holds = effects::holds_of(&tools.store, concerned).await;
    effects::tell_of_customers(&change, places, holds);
    effects::tell_of_kits(&change, &items);
    tools.out.json_or_line(&serde_json::json!({ "changed": changed }), format_args!("items changed: {changed}"))
}

fn draft_of_change(item_number: u64, change: &ItemChange, key: Key) -> Draft {
    Draft::new(Subject::Change, Method::PATCH, format!("/v1/items/{item_number}"), change, key)
}

fn skip_kits(items: &mut Vec<Item>) {
    let kits: Vec<_> = items.iter().filter(|item| item.is_kit()).map(|kit| kit.item_number).collect();
    if !kits.is_empty() {
        warn(format_args!("skipped kits, whose parts decide whether they are tracked: {}", first_of(&kits)));
    }
    items.retain(|item| !item.is_kit());
}

async fn change_one(tools: &mut Tools, item: &ItemRef, change: &ItemChange, key: &Key) -> Result<(), Failure> {
    let number = tools.number_to_change(item, key).await?;
    if effects::opens_in_the_past(&change.profile()) {
        let before = tools.store.read(StoreRequest::get(format!("/v1/items/{number}?read=linearizable"))).await;
        check(change, key, &[before.map_err(|failure| super::lookup::before_write(failure, key))?])?;
    }
    let item: Item = doubts::write(tools, &mut draft_of_change(number, change, key.clone())).await?.json()?;
    if effects::concerns_customers(change) {
        let places = effects::places(&tools.store, number).await;
        effects::tell_of_customers(change, places, effects::holds(&tools.store, number).await);
    }
    effects::tell_of_kits(change, std::slice::from_ref(&item));
    let limit = change.per_customer.as_ref().and_then(|limit| limit.as_ref()?.at_least(1));
    items::print(tools, &Item { per_customer: limit, ..item }).await
}

fn check(change: &ItemChange, key: &Key, items: &[Item]) -> Result<(), Failure> {
    let profile = change.profile();
    items.iter().try_for_each(|item| effects::check_opening(&profile, key, Some(item)))
}

/// How a withdrawal of items affects customers' holds, waiting-list entries and orders. Counts of 0 are omitted.
#[derive(Serialize)]
struct Customers {
    #[serde(skip_serializing_if = "Option::is_none")]
    live_holds: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ended_holds: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    ended_places: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    committed: Option<u64>,
    #[serde(skip_serializing_if = "Option::is_none")]
    absent: Option<u64>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    broken_kits: Vec<u64>,
}

impl Customers {
    fn of(answers: &[Answer], places: u64, withdrawn: &[u64]) -> Self {
        let count = |answer: &Answer, name| answer.headers.get(name)?.to_str().ok()?.parse::<u64>().ok();
        let sum = |name: &'static str| answers.iter().filter_map(|answer| count(answer, name)).reduce(|a, b| a + b);
        Self {
            live_holds: sum("live-holds"),
            ended_holds: sum("ended-holds"),
            committed: sum("committed-units"),
            ended_places: (places > 0).then_some(places),
            absent: sum("absent-units"),
            broken_kits: broken_kits(answers, withdrawn),
        }
    }

    fn warn(&self) {
        if let Some(units) = self.absent {
            warn(format_args!(
                "sold or held units that are on no shelf: {units}; their orders keep waiting, so find them with \
                 catalogctl orders --waiting, and pay those customers back"
            ));
        }
        if !self.broken_kits.is_empty() {
            warn(format_args!(
                "kits that have lost a part, and cannot be sold: {}; give them other parts with catalogctl change, or \
                 withdraw them",
                first_of(&self.broken_kits)
            ));
        }
    }

    fn print(&self, tools: &mut Tools) -> Result<(), Failure> {
        if let Some(count) = self.live_holds {
            tools.out.line(format_args!(
                "holds that can still be bought: {count}; see catalogctl holds, and catalogctl release to end one"
            ))?;
        }
        if let Some(units) = self.committed {
            tools.out.line(format_args!(
                "sold units that are left to ship: {units}; see catalogctl orders --fulfilment unshipped"
            ))?;
        }
        self.ended_holds.map_or(Ok(()), |count| tools.out.line(format_args!("holds ended: {count}")))?;
        self.ended_places
            .map_or(Ok(()), |count| tools.out.line(format_args!("places in a waiting list ended: {count}")))
    }
}

/// Returns the kits that have lost a part, according to the `Broken-Kits` headers. Kits that were `withdrawn` too are
/// left out.
fn broken_kits(answers: &[Answer], withdrawn: &[u64]) -> Vec<u64> {
    let lists = answers.iter().filter_map(|answer| answer.headers.get("broken-kits")?.to_str().ok());
    let numbers = lists.flat_map(|list| list.split(',')).filter_map(|number| number.trim().parse().ok());
    let kits: BTreeSet<u64> = numbers.collect();
    kits.into_iter().filter(|kit| !withdrawn.contains(kit)).collect()
}

pub async fn withdraw(tools: &mut Tools, args: &Withdraw) -> Result<(), Failure> {
    #[derive(Serialize)]
    struct Withdrawn {
        #[serde(skip_serializing_if = "Option::is_none")]
        item_number: Option<u64>,
        #[serde(skip_serializing_if = "Option::is_none")]
        items: Option<usize>,
        withdrawn: bool,
        revision: Option<u64>,
        #[serde(flatten)]
        customers: Customers,
    }
    let key = args.key.get();
    let draft = |number: u64, key| {
        let query = args.end_holds.then(|| ("end_holds", "true".to_owned()));
        Draft::new(Subject::Withdrawal, Method::DELETE, path_with(&format!("/v1/items/{number}"), query), &(), key)
    };
    let mut withdrawn = Vec::new();
    let (item_number, places, answers) = if let Some(item) = args.selection.single() {
        let number = tools.number_to_change(item, &key).await?;
        let places = effects::places(&tools.store, number).await;
        (Some(number), places, vec![doubts::write(tools, &mut draft(number, key.clone())).await?])
    } else {
        let items = selection::items(tools, &args.selection).await?;
        if args.selection.preview {
            return selection::preview(tools, &items, "withdrawn");
        }
        let question = format!("withdraw {} for good? That cannot be undone", many(items.len() as u64, "item"));
        let refusal = format!(
            "nothing was changed, because withdrawing {} cannot be undone: look at them with --preview, and confirm with \
             --yes. To take back an import, use catalogctl undo",
            many(items.len() as u64, "item")
        );
        prompt::require_consent(args.selection.yes, &question, &refusal)?;
        withdrawn.extend(items.iter().map(|item| item.item_number));
        let places = effects::places_of(&tools.store, &items).await;
        (None, places, selection::send_each(tools, &Vec::from_iter(&items), 0, &key, "withdrawn", draft).await?)
    };
    let customers = Customers::of(&answers, places, &withdrawn);
    let revision = answers.iter().filter_map(|answer| answer.revision).max();
    customers.warn();
    if tools.out.is_json() {
        let items = item_number.is_none().then_some(answers.len());
        return tools.out.json(&Withdrawn { item_number, items, withdrawn: true, revision, customers });
    }
    match item_number {
        Some(number) => tools.out.line(format_args!("item {number} is withdrawn"))?,
        None => tools.out.line(format_args!("items withdrawn: {}", answers.len()))?,
    }
    customers.print(tools)
}
