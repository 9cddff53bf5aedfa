//! The files of shop systems, imported into the real state machine.

mod bad_rows;
mod doubts;
mod formats;
mod guard;
mod item_fields;
mod kits;
mod languages;
mod ordinary;
mod properties;
mod systems;
mod tables;
mod tills;
mod unsold;
mod updates;
mod workbooks;

use catalog_model::{
    CommandId, Existing, KeyOrigin,
    v2::{Action, Command, CountRow, StockCount},
};
use catalog_rules::MemoryStore;
use item_files::{
    Currency, Entries, ExistingItems, Faults, ItemFile, Options, Plan, Pricing, Remedy, StockUse, StoredItem,
};

fn euros() -> Pricing {
    Pricing::Store(Currency::from_code("EUR"))
}

/// The entries of a file, and the sentences about it.
fn entries(file: &[u8], options: &Options, pricing: Pricing) -> Result<(Entries, Vec<String>), Faults> {
    let mut file = ItemFile::whole(std::io::Cursor::new(file), options, &[], pricing);
    let entries = file.next().unwrap()?;
    let notes = file.notes.iter().map(|note| worded(note, &file.outline.places));
    Ok((entries, notes.chain(file.summary()).collect()))
}

/// `options` for a full catalogue with its stock, unless they name a purpose.
fn for_catalogue(options: &Options) -> Options {
    let has_purpose = options.existing.is_some() || options.stock.is_some();
    let all = Options { existing: Some(ExistingItems::Update), stock: Some(StockUse::Set), ..options.clone() };
    if has_purpose { options.clone() } else { all }
}

fn worded(note: &item_files::Note, places: &item_files::Places) -> String {
    let remedy = note.remedy.as_ref().map(|remedy| format!("\n{}", typed(remedy))).unwrap_or_default();
    format!("{}{}{remedy}", if note.is_warning { "warning: " } else { "" }, note.text(places))
}

/// An answer as options of a command.
fn typed(remedy: &Remedy) -> String {
    let options =
        remedy.settings.iter().map(|setting| format!("--{} {}", setting.name.replace('_', "-"), setting.value));
    Vec::from_iter(options).join(" ")
}

/// A store that sells in euros.
#[derive(Default)]
struct Shop(MemoryStore);

impl Shop {
    #[track_caller]
    fn with(file: impl AsRef<[u8]>) -> Self {
        let mut shop = Self::default();
        shop.import(file).unwrap();
        shop
    }

    fn apply(&mut self, action: Action) {
        let command = Command::new(CommandId::new(), KeyOrigin::Made, self.revision(), action);
        let outcome = self.0.submit(0, vec![command]).answers.remove(0).outcome;
        assert!(outcome.took_effect(), "{outcome:?}");
    }

    fn revision(&self) -> u64 {
        self.0.catalogue().applied()
    }

    fn import(&mut self, file: impl AsRef<[u8]>) -> Result<String, String> {
        self.import_with(file, &Options::default())
    }

    /// Updates items and sets their stock, with each row in a batch of its own. Returns the notes.
    fn import_with(&mut self, file: impl AsRef<[u8]>, options: &Options) -> Result<String, String> {
        self.try_import(file.as_ref(), options).map_err(|faults| {
            let remedies = faults.remedies.iter().map(|remedy| format!("\n{}", typed(remedy)));
            faults.lines("file") + &remedies.collect::<String>()
        })
    }

    fn try_import(&mut self, file: &[u8], options: &Options) -> Result<String, Faults> {
        let items = self.items();
        let (entries, mut notes) = entries(file, &for_catalogue(options), euros())?;
        let plan = Plan::new(entries, &items)?;
        notes.extend(plan.notes.iter().map(|note| worded(note, plan.places())));
        for count in plan.counts {
            let mut row = CountRow::new(count.before.item_number, count.on_hand);
            row.if_on_hand = Some(count.condition);
            row.tracked = count.starts_tracking;
            self.apply(Action::CountStock(StockCount::new(vec![row])));
        }
        for step in plan.releases.into_iter().chain(plan.steps) {
            self.apply(Action::ImportItems { items: vec![step.row], existing: Existing::Update });
        }
        Ok(format!("{}\nunknown {:?}\nrepeated {:?}", notes.join("\n"), plan.unknown, plan.repeated_skus))
    }

    fn items(&self) -> Vec<StoredItem> {
        let catalogue = self.0.catalogue();
        let all = (1..100).filter_map(|number| catalogue.items().details(number));
        all.map(|details| StoredItem {
            item_number: details.item.item_number,
            title: details.item.title.to_string(),
            topic: details.item.topic.to_string(),
            cost: details.item.cost,
            quantity: details.item.quantity,
            revision: 0,
            held: 0,
            committed: 0,
            owed: 0,
            promised: 0,
            part_skus: details.parts.iter().filter_map(|part| Some((part.item_number, part.sku.clone()?))).collect(),
            locations: Vec::new(),
            unsold: Default::default(),
            per_customer: catalogue.stock(details.item.item_number).unwrap().per_customer,
            profile: details.profile.as_deref().cloned().unwrap_or_default(),
        })
        .collect()
    }

    /// `title|topic|sku|cost|stock`, and `|off` if it is not on sale.
    fn rows(&self) -> Vec<String> {
        let row = |StoredItem { title, topic, cost, quantity, profile, .. }| {
            let stock = if profile.untracked { "untracked".to_owned() } else { quantity.to_string() };
            format!(
                "{title}|{topic}|{}|{cost}|{stock}{}",
                profile.sku.unwrap_or_default(),
                if profile.off_sale { "|off" } else { "" }
            )
        };
        self.items().into_iter().map(row).collect()
    }
}

#[track_caller]
fn says(text: &str, words: &str) {
    assert!(text.contains(words), "{words:?} is not in:\n{text}");
}

/// Checks a first import, and that a second one changes nothing.
#[track_caller]
fn gives(file: impl AsRef<[u8]>, note: &str, rows: &[&str]) {
    let mut shop = Shop::default();
    says(&shop.import(&file).unwrap(), note);
    assert_eq!(shop.rows(), rows);
    let revision = shop.revision();
    shop.import(&file).unwrap();
    assert_eq!(shop.revision(), revision);
}
