//! Decides whether a file is streamed. Any other file is read whole and compared with the store, which gives its plan.

use std::{collections::HashSet, time::Duration};

use http_api::json::{Item, ItemPage, Shop};
use items_csv::{Entries, Entry, Options, Plan, Pricing, Rows, Sheet, StoredItem};
use money::Currency;

use super::{
    listing,
    planned::{Planned, Shape},
    preview,
    source::Source,
};
use crate::{
    cli::{Existing, Import, Stock},
    failure::Failure,
    http::{RequestError, Store, StoreRequest},
    output::{Output, note, spinner},
};

/// The most rows that an import names for one reason. A preview names all.
const MAX_NAMED: usize = 100;

/// What streaming would read of a file.
#[derive(PartialEq, Eq)]
enum Streamable {
    All,
    /// Our five columns, but not `sku` and the like.
    FiveColumns,
    Nothing,
}

fn streamable(source: &Source, args: &Import) -> Result<Streamable, Failure> {
    Ok(match Rows::new(source.again()?).ok().filter(|_| args.options() == Options::default()) {
        Some(rows) if rows.has_profiles() => Streamable::FiveColumns,
        Some(_) => Streamable::All,
        None => Streamable::Nothing,
    })
}

/// Checks a file without a store, and returns its number of items.
///
/// # Errors
/// The errors of the file.
pub fn check_only(source: &Source, args: &Import) -> Result<u64, Failure> {
    if streamable(source, args)? == Streamable::All {
        return Ok(source.check()?.rows);
    }
    let file = entries(source, open(source, args)?, Pricing::FormOnly)?;
    note("keys and currency were not compared with the store: --preview does that");
    Ok(file.entries.len() as u64)
}

/// The plan of an interrupted import, or a new one. `None` if the file is streamed.
///
/// # Errors
/// The errors of the file, or why the store does not answer.
pub async fn prepare(store: &Store, source: &Source, args: &Import) -> Result<Option<Planned>, Failure> {
    let streamable = streamable(source, args)?;
    if !args.restart && source.progress.as_ref().is_some_and(|path| path.exists()) {
        return Planned::load(source, args, streamable != Streamable::Nothing);
    }
    if streamable == Streamable::All {
        return Ok(None);
    }
    let file = File::read(store, source, args).await?;
    let shape = file.shape;
    if source.progress.is_none() && shape.modes(args).1 == Stock::Set {
        return Err(Failure::usage(
            "stock is set only from a file, so that an interrupted import can continue: give one",
        ));
    }
    let revision = match newest_revision(store).await {
        Err(RequestError::Refused { problem, .. })
            if matches!(problem.status, 401 | 403)
                && streamable == Streamable::FiveColumns
                && !file.entries.entries.iter().any(Entry::has_switch_off) =>
        {
            note("columns such as sku are imported only with the right read besides edit");
            return Ok(None);
        }
        other => other.map_err(|error| store.failed(error, None))?,
    };
    let items = related_items(store, &file.entries.entries, revision).await?;
    Ok(Some(Planned::new(file.plan(source, args, &items)?, shape, args, revision)))
}

/// `import --preview`.
///
/// # Errors
/// As [`prepare`].
pub async fn preview(store: &Store, out: &mut Output, source: &Source, args: &Import) -> Result<(), Failure> {
    let file = File::read(store, source, args).await?;
    let revision = newest_revision(store).await.map_err(|error| store.failed(error, None))?;
    let (items, currency) = (related_items(store, &file.entries.entries, revision).await?, file.currency);
    preview::print(out, &source.name, &file.plan(source, args, &items)?, currency)
}

/// A file that was read whole.
struct File {
    entries: Entries,
    shape: Shape,
    columns: String,
    currency: Option<Currency>,
}

impl File {
    async fn read(store: &Store, source: &Source, args: &Import) -> Result<Self, Failure> {
        let sheet = open(source, args)?;
        let shape = Shape {
            is_partial: sheet.is_partial(),
            has_stock: sheet.has_stock(),
            is_own_format: sheet.is_own_format(),
        };
        let currency = if sheet.has_prices() || args.preview { currency(store).await? } else { None };
        Ok(Self {
            shape,
            currency,
            columns: sheet.columns(),
            entries: entries(source, sheet, Pricing::Store(currency))?,
        })
    }

    fn plan<'a>(self, source: &Source, args: &Import, items: &'a [StoredItem]) -> Result<Plan<'a>, Failure> {
        let ((existing, stock), name, rows) = (self.shape.modes(args), &source.name, self.entries.entries.len());
        let existing = match existing {
            Existing::Refuse => catalog_model::Existing::Refuse,
            Existing::Keep => catalog_model::Existing::Keep,
            Existing::Update => catalog_model::Existing::Update,
        };
        let plan =
            Plan::new(self.entries, items, existing, stock == Stock::Set).map_err(|faults| source.wrong(&faults))?;
        source.tell(&plan.notes);
        let most = if args.preview { usize::MAX } else { MAX_NAMED };
        for (rows, what) in [
            (&plan.repeated_skus, "rows that come in without their SKU, because another item has it"),
            (&plan.unknown, "rows that were skipped, because no item has their key"),
        ] {
            if !rows.is_empty() {
                note(format_args!("{name}: {what}: {}", rows.len()));
            }
            for (line, key) in rows.iter().take(most) {
                note(format_args!("  line {line}: {key:?}"));
            }
            if rows.len() > most {
                note(format_args!("  ... and {} more, which --preview lists", rows.len() - most));
            }
        }
        if rows > 0 && plan.unknown.len() == rows {
            return Err(Failure::refused(format_args!(
                "{name} can only update stock or prices, and no item has any of its {rows} keys: import the products first, or add \
                 --column title=COLUMN to add them; the columns are: {}",
                self.columns
            )));
        }
        Ok(plan)
    }
}

fn reading<T>(work: impl FnOnce() -> T) -> T {
    let progress = spinner("rows sent; reading the file");
    progress.enable_steady_tick(Duration::from_millis(200));
    let result = work();
    progress.finish_and_clear();
    result
}

fn open(source: &Source, args: &Import) -> Result<Sheet, Failure> {
    let file = source.again()?;
    let sheet = reading(|| Sheet::open(file, &args.options())).map_err(|at| source.wrong(&at.into()))?;
    source.tell(sheet.notes());
    Ok(sheet)
}

fn entries(source: &Source, sheet: Sheet, pricing: Pricing) -> Result<Entries, Failure> {
    let entries = reading(|| sheet.entries(pricing)).map_err(|faults| source.wrong(&faults))?;
    source.tell(&entries.notes);
    Ok(entries)
}

async fn currency(store: &Store) -> Result<Option<Currency>, Failure> {
    match store.send(&StoreRequest::get("/v1/shop?read=linearizable")).await {
        Ok(answer) => Ok(answer.json::<Shop>()?.currency.as_deref().and_then(Currency::from_code)),
        Err(RequestError::Refused { problem, .. }) if problem.needs_upgrade() => Ok(None),
        Err(error) => Err(store.failed(error, None)),
    }
}

/// The revision of a state that has all acknowledged changes.
pub(crate) async fn newest_revision(store: &Store) -> Result<u64, RequestError> {
    let answer = store.send(&StoreRequest::get("/v1/items?limit=1&read=linearizable")).await?;
    let page = answer.json::<ItemPage>();
    page.map(|page| page.revision).map_err(|_| RequestError::Unavailable("the response has an unknown form".to_owned()))
}

/// The items that share a number, source id or SKU with an entry.
async fn related_items(store: &Store, entries: &[Entry], revision: u64) -> Result<Vec<StoredItem>, Failure> {
    let numbers: HashSet<_> = entries.iter().filter_map(|entry| entry.item_number).collect();
    let texts: HashSet<_> = entries.iter().flat_map(|entry| [entry.source_id(), entry.sku()]).flatten().collect();
    let is_related = |item: &Item| {
        numbers.contains(&item.item_number)
            || item.sku.iter().chain(&item.source_id).any(|text| texts.contains(&**text))
    };
    let mut related = Vec::new();
    let keep = |items: Vec<Item>| {
        related.extend(items.into_iter().filter(is_related).map(listing::stored));
        Ok(())
    };
    listing::each_page(store, revision, keep).await?;
    Ok(related)
}
