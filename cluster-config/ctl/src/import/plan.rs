//! Decides whether an import file can be streamed to the store row by row. Any other file is read completely and
//! compared with the store, which yields a plan of the changes.

use std::time::Duration;

use futures::FutureExt;
use http_api::json::{ItemPage, Location, LocationList, PreviewRow, Shop};
use import_plan::{Choices, Comparison, Inquiry, Keys, PastDeliveries, shown_rows, words};
use item_files::{Entries, Entry, Faults, Options, Outline, Plan, Pricing, RawSheet, Rows, Sheet, StoredItem};
use money::Currency;
use serde::de::DeserializeOwned;

use super::{
    delivery::Delivery,
    inquiry::{Stop, collect, inquire},
    journal, listing,
    planned::Planned,
    preview,
    reading::{FIRST_COLUMNS, describe},
    source::Source,
};
use crate::{
    cli::{Existing, Import, Stock},
    failure::Failure,
    http::{RequestError, Store, StoreRequest},
    output::{Output, busy, note},
    problem::Problem,
};

const SHOP: &str = "/v1/shop?read=linearizable";
const ANY_ITEM: &str = "/v1/items?limit=1&on_sale=any&read=linearizable";
/// The most rows that an import lists in one note. A preview lists all rows.
const MAX_NAMED: usize = 100;

/// How much of a file a streamed import, which makes no plan, can read.
#[derive(PartialEq, Eq)]
enum Streamable {
    All,
    /// Only the five basic columns. The file also has columns such as `sku`, which streaming would skip.
    FiveColumns,
    Nothing,
}

fn streamable(source: &Source, args: &Import) -> Result<Streamable, Failure> {
    Ok(match Rows::new(source.again()?) {
        _ if args.options() != Options::default() => Streamable::Nothing,
        // Only the reader of whole files asks for an encoding.
        Ok(_) if !item_files::is_unicode(source.again()?) => Streamable::Nothing,
        Ok(rows) if rows.has_profiles() => Streamable::FiveColumns,
        Ok(_) => Streamable::All,
        Err(_) => Streamable::Nothing,
    })
}

/// Validates a file without contacting the store, and returns its number of items.
pub fn check_only(source: &Source, args: &Import) -> Result<u64, Failure> {
    if streamable(source, args)? == Streamable::All {
        return Ok(source.check()?.rows);
    }
    let read = inquire(source, args, async |Inquiry { choices, .. }, outline| {
        entries(source, open(source, choices)?.recognise(&choices.reading, &[], outline)?, Pricing::FormOnly)
    });
    let file = read.now_or_never().expect("it waits for nothing")?;
    source.tell(file.bad_rows.warning(usize::MAX).as_slice());
    source.print_notes();
    note("keys and currency were not compared with the store: --preview does that");
    Ok(file.entries.len() as u64)
}

/// Returns the saved plan of an interrupted import, or makes a new plan. Returns `None` if the file is to be streamed
/// without a plan.
pub async fn prepare(store: &Store, source: &Source, args: &Import) -> Result<Option<Planned>, Failure> {
    let streamable = streamable(source, args)?;
    if !args.restart && source.progress.as_ref().is_some_and(|path| path.exists()) {
        return Planned::load(source, args, streamable != Streamable::Nothing);
    }
    if streamable == Streamable::All && !must_compare(store, source, args).await? {
        return Ok(None);
    }
    inquire(source, args, async |inquiry, outline| {
        let mut file = File::read(store, source, args, &inquiry.choices, outline).await?;
        let shape = file.comparison.shape;
        if source.progress.is_none() && args.modes(shape).1 == Stock::Set {
            let why = "stock is set only from a file, so that an interrupted import can continue: give a file name";
            return Err(Failure::usage(why).into());
        }
        let revision = match newest_revision(store).await {
            Err(RequestError::Refused { problem, .. })
                if problem.is_denied()
                    && streamable == Streamable::FiveColumns
                    && !shape.is_shelf
                    && !file.entries.has_locations()
                    && !file.entries.entries.iter().any(|entry| entry.has_switch_off() || entry.is_kit()) =>
            {
                note("columns such as sku are skipped: to import them, use a token with the rights read and edit");
                return Ok(None);
            }
            other => other.map_err(|error| store.failed(error, None))?,
        };
        let items = file.compare(store, args, revision).await?;
        let new_locations = file.new_locations.clone();
        let checked_until = file.entries.moves.present;
        let (plan, _) = file.plan(source, args, &inquiry.choices, &items)?;
        if inquiry.questions.is_empty() {
            source.list_skipped(&plan.bad_rows)?;
        }
        Ok(Some(Planned::new(plan, shape, new_locations, args, revision, checked_until)))
    })
    .await
}

pub async fn prepare_delivery(store: &Store, source: &Source, args: &Import) -> Result<Delivery, Failure> {
    inquire(source, args, async |inquiry, outline| {
        let mut file = File::read(store, source, args, &inquiry.choices, outline).await?;
        let revision = newest_revision(store).await.map_err(|error| store.failed(error, None))?;
        let items = file.compare(store, args, revision).await?;
        let new_locations = file.new_locations.clone();
        let (plan, name) = file.plan(source, args, &inquiry.choices, &items)?;
        if inquiry.questions.is_empty() {
            source.list_skipped(&plan.bad_rows)?;
        }
        Ok(Delivery::new(&plan, name.expect("a delivery has a name"), new_locations, revision))
    })
    .await
}

/// Whether a streamable file needs a plan anyway: because an extra column may name locations, or to ask about unshipped
/// units or reverted prices. A script only gets a warning about the prices.
async fn must_compare(store: &Store, source: &Source, args: &Import) -> Result<bool, Failure> {
    if args.existing == Some(Existing::Update)
        && args.choices().asks
        && may_list(store).await?
        && journal::may_revert(store, source).await?
    {
        return Ok(true);
    }
    if Rows::new(source.again()?).is_ok_and(|rows| rows.skips_columns())
        && locations(store).await?.len() > 1
        && may_list(store).await?
    {
        return Ok(true);
    }
    let shop: Option<Shop> = if args.stock == Some(Stock::Set) { read_setting(store, SHOP).await? } else { None };
    Ok(shop.is_some_and(|shop| shop.shipments.is_some()))
}

async fn locations(store: &Store) -> Result<Vec<Location>, Failure> {
    let list: Option<LocationList> = read_setting(store, "/v1/locations?read=linearizable").await?;
    Ok(list.map(|list| list.locations).unwrap_or_default())
}

/// Reads a setting of the store. Returns `None` if the token may not read it, in which case no plan is made.
async fn read_setting<T: DeserializeOwned>(store: &Store, path: &str) -> Result<Option<T>, Failure> {
    store.read_unless(StoreRequest::get(path), Problem::is_denied).await
}

pub async fn preview(store: &Store, out: &mut Output, source: &Source, args: &Import) -> Result<(), Failure> {
    inquire(source, args, async |inquiry, outline| {
        let mut file = File::read(store, source, args, &inquiry.choices, outline).await?;
        let revision = newest_revision(store).await.map_err(|error| store.failed(error, None))?;
        let items = file.compare(store, args, revision).await?;
        let currency = file.currency;
        let shape = file.comparison.shape;
        let (plan, _) = file.plan(source, args, &inquiry.choices, &items)?;
        if inquiry.questions.is_empty() {
            if outline.needs_review && inquiry.choices.asks {
                note(describe(&source.name, outline, FIRST_COLUMNS));
            }
            source.print_notes();
            preview::print(out, &source.name, &plan, shape, currency)?;
        }
        Ok(())
    })
    .await
}

/// Whether a person should check how the file is read. An interrupted import continues with its saved plan.
pub async fn needs_review(store: &Store, source: &Source, args: &Import) -> Result<bool, Failure> {
    let is_begun = !args.restart && source.progress.as_ref().is_some_and(|path| path.exists());
    if is_begun || streamable(source, args)? != Streamable::Nothing {
        return Ok(false);
    }
    let choices = args.choices();
    let mut outline = Outline::default();
    if let Ok(raw) = open(source, &choices) {
        let known: Vec<_> = locations(store).await?.iter().map(Into::into).collect();
        // The reading that follows reports the errors.
        let sheet = reading(|| raw.recognise(&choices.reading, &known, &mut outline));
        outline.needs_review = outline.needs_review || reading(|| sheet.is_ok_and(Sheet::has_identical_items));
    }
    Ok(outline.needs_review)
}

/// How a file is read, and what its import would do.
pub struct Trial {
    pub outline: Outline,
    /// The numbers of added, updated and kept items with the first changes, or else the open questions.
    pub result: Result<([u64; 3], Vec<PreviewRow>), Vec<Faults>>,
}

/// Plans the import without changing anything, or writing any file.
pub async fn trial(store: &Store, source: &Source, args: &Import) -> Result<Trial, Failure> {
    let (outline, result) = collect(source, args, async |inquiry, outline| {
        let mut file = File::read(store, source, args, &inquiry.choices, outline).await?;
        let revision = newest_revision(store).await.map_err(|error| store.failed(error, None))?;
        let items = file.compare(store, args, revision).await?;
        let (plan, _) = file.plan(source, args, &inquiry.choices, &items)?;
        Ok((words::sums(&plan), shown_rows(&plan, currency(store).await?)))
    })
    .await?;
    Ok(Trial { outline, result: result.map_err(|inquiry| inquiry.questions) })
}

/// An import file that was read completely into memory.
struct File {
    entries: Entries,
    comparison: Comparison,
    currency: Option<Currency>,
    new_locations: Vec<Location>,
    deliveries: PastDeliveries,
}

impl File {
    async fn read(
        store: &Store,
        source: &Source,
        args: &Import,
        choices: &Choices,
        outline: &mut Outline,
    ) -> Result<Self, Stop> {
        let raw = open(source, choices)?;
        let known: Vec<_> = locations(store).await?.iter().map(Into::into).collect();
        let sheet = reading(|| raw.recognise(&choices.reading, &known, outline))?;
        let comparison = Comparison::of(&sheet);
        let currency =
            if sheet.has_prices() || sheet.has_currency() || args.preview { currency(store).await? } else { None };
        let mut entries = entries(source, sheet, Pricing::Store(currency))?;
        entries.accepts_shortage = args.count.accept_shortage;
        entries.ends_holds = args.count.end_holds;
        let mut new_locations = Vec::new();
        if entries.has_locations() {
            entries.notes.clear();
            let mut main = entries.closed_main(&known);
            if main.is_some() && !store.read::<ItemPage>(StoreRequest::get(ANY_ITEM)).await?.items.is_empty() {
                main = None;
            }
            for location in entries.place_with(&known, main)? {
                source.tell(&[words::note_of_location(&location)]);
                new_locations.push((&location).into());
            }
            source.tell(&entries.notes);
        }
        Ok(Self { comparison, currency, entries, new_locations, deliveries: PastDeliveries::default() })
    }

    /// Reads the journal entries that planning needs, and returns the store's items that the file may refer to.
    async fn compare(&mut self, store: &Store, args: &Import, revision: u64) -> Result<Vec<StoredItem>, Failure> {
        let items = related_items(store, &self.entries.entries, revision).await?;
        if args.stock == Some(Stock::Add) {
            self.deliveries = journal::deliveries(store, revision).await?;
        } else if args.existing == Some(Existing::Update) && self.entries.is_export_without_state() {
            self.entries.former_prices = journal::former_prices(store, revision).await?;
        }
        self.entries.moves = journal::moves(store, self.entries.revisions()).await?;
        Ok(items)
    }

    fn plan<'a>(
        self,
        source: &Source,
        args: &Import,
        choices: &Choices,
        items: &'a [StoredItem],
    ) -> Result<(Plan<'a>, Option<String>), Faults> {
        let (plan, delivery) = self.comparison.plan(self.entries, items, choices, &self.deliveries)?;
        let lists_all = args.preview || source.progress.is_none() && args.bad_rows.is_some();
        source.tell(&words::notes_of(&plan, if lists_all { usize::MAX } else { MAX_NAMED }, ", which --preview lists"));
        Ok((plan, delivery))
    }
}

fn reading<T>(work: impl FnOnce() -> T) -> T {
    let progress = busy("reading the file");
    progress.enable_steady_tick(Duration::from_millis(200));
    let result = work();
    progress.finish_and_clear();
    result
}

fn open(source: &Source, choices: &Choices) -> Result<RawSheet, Stop> {
    let file = source.again()?;
    Ok(reading(|| RawSheet::read(file, &choices.reading))?)
}

fn entries(source: &Source, sheet: Sheet, pricing: Pricing) -> Result<Entries, Stop> {
    source.tell(sheet.notes());
    let entries = reading(|| sheet.entries(pricing))?;
    source.tell(&entries.summary);
    source.tell(&entries.notes);
    let origins = entries.image_origins();
    if !origins.is_empty() {
        source.tell(&[format!("the page shows its pictures if the layout has image_origins = {origins:?}")]);
    }
    Ok(entries)
}

pub(super) async fn currency(store: &Store) -> Result<Option<Currency>, Failure> {
    let shop: Shop = store.read(StoreRequest::get(SHOP)).await?;
    Ok(shop.currency.as_deref().and_then(Currency::from_code))
}

/// Returns a revision that includes all writes acknowledged so far.
pub(crate) async fn newest_revision(store: &Store) -> Result<u64, RequestError> {
    let answer = store.send(&StoreRequest::get("/v1/items?limit=1&read=linearizable")).await?;
    let unparsed = |_| RequestError::Unavailable("the response could not be parsed".to_owned());
    Ok(answer.json::<ItemPage>().map_err(unparsed)?.revision)
}

/// Reads the store's items that share a number, source id, SKU or barcode with any of the file's `entries`.
pub(crate) async fn related_items(store: &Store, entries: &[Entry], revision: u64) -> Result<Vec<StoredItem>, Failure> {
    let keys = Keys::of(entries);
    let mut related = Vec::new();
    let keep = |items| {
        related.extend(keys.related(items));
        Ok(())
    };
    listing::each_page(store, revision, keep).await?;
    Ok(related)
}

pub(super) async fn may_list(store: &Store) -> Result<bool, Failure> {
    may_read(store, "/v1/items?limit=1&on_sale=any").await
}

pub(super) async fn may_read(store: &Store, path: &str) -> Result<bool, Failure> {
    match store.send(&StoreRequest::get(path)).await {
        Ok(_) => Ok(true),
        Err(RequestError::Refused { problem, .. }) => Ok(!problem.is_denied()),
        Err(error) => Err(store.failed(error, None)),
    }
}
