//! Seeded catalogues and files with confusable keys. A plan from the items that the file's keys find equals the plan
//! from the whole catalogue.

use catalog_model::{
    CommandId, KeyOrigin,
    v2::{Action, Command, Data, ItemQuery, NewItem, NewPart, ProfilePatch, ReadScope, SaleFilter, Withdrawal},
};
use catalog_rules::{Level, MemoryStore};
use http_api::json::Item;
use import_plan::{Choices, Keys, Related, StoreFacts, preview, stored};
use rand::{RngExt, SeedableRng, rngs::StdRng, seq::IndexedRandom};
use serde_json::json;

const ITEMS: u64 = 14;
const SKUS: [&str; 20] = [
    "mug",
    "MUG",
    "Mug",
    " MUG",
    "CAP ",
    "Pot\u{200b}",
    "POT",
    "ΟΔΟΣ",
    "οδοσ",
    "Straße",
    "STRASSE",
    "İ",
    "\u{212a}9",
    "k9",
    "#2",
    "#3",
    "Tin",
    "a:b",
    "012345678905",
    "4006381333931",
];
const BARCODES: [&str; 6] = ["012345678905", "0012345678905", "4006381333931", "04006381333931", "96385074", "shelf-1"];
const SOURCE_IDS: [&str; 6] = ["a1", "A1", "b2", "c3", "d4", "e5"];
const PARTS: [&str; 7] = ["1 x #2", "2 x #3; 1 x #1", "1 x Tin", "1 x MUG", "1 x #5", "1 x POT; 1 x #4", "1 x #99"];
const PURPOSES: [&str; 5] = [
    "existing=keep",
    "existing=prices",
    "stock=set",
    "stock=add",
    "existing=update&stock=keep&changed_items=overwrite",
];

/// Commands that the store refuses, such as those with a taken SKU, just leave an item out.
fn catalogue(random: &mut StdRng) -> MemoryStore {
    let mut store = MemoryStore::at_level(Level::NEWEST);
    for number in 1..=ITEMS {
        let mut profile = ProfilePatch::default();
        let mut sometimes =
            |texts: &[&str]| texts.choose(random).filter(|_| random.random()).map(|text| (*text).into());
        profile.sku = Some(sometimes(&SKUS).or_else(|| sometimes(&SKUS)));
        profile.barcode = Some(sometimes(&BARCODES));
        profile.source_id = Some(sometimes(&SOURCE_IDS));
        let is_kit = number > 5 && random.random_ratio(1, 4);
        profile.parts = is_kit.then(|| vec![NewPart::new(random.random_range(1..=5), 1)]);
        let quantity = if is_kit { 0 } else { random.random_range(0..2) };
        let mut item = NewItem::new(Some(number), format!("Thing {number}").into(), "t".into(), 500, quantity);
        item.profile = Some(Box::new(profile));
        submit(&mut store, Action::AddItem(item));
    }
    submit(&mut store, Action::WithdrawItem(Withdrawal::new(random.random_range(1..=ITEMS), None)));
    store
}

fn submit(store: &mut MemoryStore, action: Action) {
    let command = Command::new(CommandId::new(), KeyOrigin::Made, store.catalogue().applied(), action);
    store.submit(0, vec![command]);
}

fn file(random: &mut StdRng) -> String {
    let numbers: Vec<_> = (1..=ITEMS + 2).map(|number| number.to_string()).collect();
    let numbers: Vec<_> = numbers.iter().map(String::as_str).collect();
    let optional: [(&str, &[&str]); 6] = [
        ("item_number", &numbers),
        ("source_id", &SOURCE_IDS),
        ("sku", &SKUS),
        ("barcode", &BARCODES),
        ("title", &["Thing 1", "Thing 2", "New"]),
        ("parts", &PARTS),
    ];
    let mut columns: Vec<_> = optional.into_iter().filter(|_| random.random()).collect();
    columns.push(("price", &["4.00", "5.00", "6.00"]));
    if columns.iter().all(|(name, _)| *name != "parts") {
        columns.push(("quantity", &["0", "3"]));
    }
    let mut text = Vec::from_iter(columns.iter().map(|(name, _)| *name)).join(",");
    for _ in 0..random.random_range(1..4) {
        text += "\n";
        text += &Vec::from_iter(columns.iter().map(|(_, cells)| *cells.choose(random).unwrap())).join(",");
    }
    text + "\n"
}

fn read(store: &MemoryStore, keys: Option<&Keys>) -> Vec<Item> {
    let mut query = ItemQuery::default();
    query.with_stock = true;
    query.on_sale = SaleFilter::Any;
    query.lookup = keys.map(|keys| keys.list.clone());
    query.with_kits = keys.is_some_and(|keys| keys.with_kits);
    let Data::Items { items, .. } = store.read(&ReadScope::Items(query)) else { panic!("not items") };
    items.iter().map(Into::into).collect()
}

#[test]
fn a_plan_from_the_named_items_is_that_from_the_whole_catalogue() {
    const SEEDS: u64 = 800;
    let facts = StoreFacts { currency: Some("EUR".into()), has_items: true, ..StoreFacts::default() };
    let mut dependent = 0;
    let mut items_read = 0;
    for seed in 0..SEEDS {
        let random = &mut StdRng::seed_from_u64(seed);
        let store = catalogue(random);
        let file = file(random);
        let parts = if file.contains("parts") { "&column=parts=parts" } else { "" };
        let purpose = format!("{}{parts}", PURPOSES.choose(random).unwrap());
        let choices = Choices::parse(&Vec::from_iter(form_urlencoded::parse(purpose.as_bytes()).into_owned())).unwrap();
        let from_all =
            preview(file.as_bytes(), &choices, &facts, |_| read(&store, None).into_iter().map(stored).collect());
        let by_keys = preview(file.as_bytes(), &choices, &facts, |keys| {
            let found = read(&store, Some(keys));
            items_read += found.len() as u64;
            let mut related = Related::to(keys, stored);
            related.add(found);
            related.finish()
        });
        assert_eq!(json!(by_keys), json!(from_all), "seed {seed}, {purpose}:\n{file}");
        dependent += u64::from(json!(preview(file.as_bytes(), &choices, &facts, |_| Vec::new())) != json!(from_all));
    }
    assert!(dependent * 3 > SEEDS, "only {dependent} plans depend on the store");
    assert!(items_read * 3 < SEEDS * ITEMS, "{items_read} items were read");
}
