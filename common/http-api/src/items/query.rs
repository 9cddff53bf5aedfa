//! Validates the query of `GET /v1/items`.

use std::collections::BTreeSet;

use catalog_model::{
    ItemNumber, MAX_NUMBER, MAX_TOPIC, check_query,
    v2::{ItemQuery, SaleFilter},
};

use super::{
    parse_number,
    sorting::{RELEVANCE, parse_cursor, parse_ranked_cursor, parse_sort},
};
use crate::{
    body::check_identifier,
    page::{DEFAULT_PAGE, MAX_PAGE, digits, parse_after, parse_limit},
    problem::{Problem, bad_request},
};

/// The maximum number of `sku` parameters in one query.
pub const MAX_SKUS: usize = 200;
/// The maximum number of `product` parameters in one query.
pub(crate) const MAX_PRODUCTS: usize = 200;

/// The query parameters of `GET /v1/items`, as text.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq)]
pub struct ItemPage<'a> {
    /// Only items of this topic.
    pub topic: Option<&'a str>,
    /// Only items whose title matches this search.
    pub q: Option<&'a str>,
    /// The maximum number of items.
    pub limit: Option<&'a str>,
    /// The cursor to continue from: the `next` of the previous page.
    pub after: Option<&'a str>,
    /// Only the item with this SKU.
    pub sku: Option<&'a str>,
    /// Only items with this barcode.
    pub barcode: Option<&'a str>,
    /// Only the variants of this product.
    pub product: Option<&'a str>,
    /// Selects only the items with these numbers, separated by commas.
    pub numbers: Option<&'a str>,
    /// Filters by whether items are on sale: `true`, `false` or `any`.
    pub on_sale: Option<&'a str>,
    /// How the search text `q` is matched: `prefix` or `fuzzy`.
    pub matching: Option<&'a str>,
    /// The sort order: `relevance`, or `title`, `cost` or `quantity` with an optional `-` in front for descending
    /// order.
    pub sort: Option<&'a str>,
}

impl<'a> ItemPage<'a> {
    /// The names of the query parameters, in the order in which [`ItemPage::new`] takes their values.
    pub const NAMES: [&'static str; 11] =
        ["topic", "q", "limit", "after", "sku", "barcode", "product", "numbers", "on_sale", "match", "sort"];

    /// Takes values in the order of [`ItemPage::NAMES`].
    pub fn new(
        [topic, q, limit, after, sku, barcode, product, numbers, on_sale, matching, sort]: [Option<&'a str>; 11],
    ) -> Self {
        Self { topic, q, limit, after, sku, barcode, product, numbers, on_sale, matching, sort }
    }
}

pub fn parse_page(page: ItemPage<'_>) -> Result<ItemQuery, Problem> {
    let numbers = page.numbers.map(parse_numbers).transpose()?;
    let limit = match (&numbers, page.limit) {
        // Fit all requested numbers into one page, so that all items are read at the same revision.
        (Some(numbers), None) => DEFAULT_PAGE.max(numbers.len() as u32),
        (_, limit) => parse_limit(limit)?,
    };
    let by_relevance = page.sort == Some(RELEVANCE);
    let sort = page.sort.filter(|sort| *sort != RELEVANCE).map(parse_sort).transpose()?;
    let cursor = |text: &str| match sort {
        Some(sort) => parse_cursor(sort, text),
        None => digits(text).filter(|number| *number <= MAX_NUMBER).map(|number| (number, Vec::new())),
    };
    let (after, after_key) = if by_relevance { (None, None) } else { parse_after(page.after, cursor)?.unzip() };
    if page.topic.is_some_and(|topic| topic.len() > MAX_TOPIC) {
        return Err(bad_request(format!("topic is longer than {MAX_TOPIC} bytes: give the topic of an item")));
    }
    page.q.map_or(Ok(()), check_query).map_err(bad_request)?;
    let mut query = ItemQuery::new(page.topic.map(Into::into), page.q.map(Into::into), after, Some(limit));
    query.sku = identifier("sku", page.sku)?;
    query.barcode = identifier("barcode", page.barcode)?;
    query.product = identifier("product", page.product)?;
    query.numbers = numbers;
    query.sort = sort;
    query.after_key = after_key.unwrap_or_default();
    query.fuzzy = match page.matching {
        None | Some("prefix") => false,
        Some("fuzzy") => page.q.is_some(),
        Some(_) => return Err(bad_request("match must be prefix or fuzzy")),
    };
    if by_relevance {
        if !query.fuzzy {
            return Err(bad_request("sort=relevance ranks a fuzzy search: add q and match=fuzzy"));
        }
        query.by_relevance = true;
        (query.after, query.after_rank) = parse_after(page.after, parse_ranked_cursor)?.unzip();
    }
    query.on_sale = match page.on_sale {
        None | Some("true") => SaleFilter::OnSale,
        Some("false") => SaleFilter::OffSale,
        Some("any") => SaleFilter::Any,
        Some(_) => return Err(bad_request("on_sale must be true, false or any")),
    };
    Ok(query)
}

/// Parses the query of `GET /v1/items` like [`parse_page`], but also handles a repeated `sku` and `attributes`. `skus`
/// has all values of the parameter `sku`, and overrides `page.sku`.
pub fn parse_list(page: ItemPage<'_>, skus: &[&str], attributes: Option<&str>) -> Result<ItemQuery, Problem> {
    if skus.len() > MAX_SKUS {
        return Err(bad_request(format!("sku can be given at most {MAX_SKUS} times: ask for the rest separately")));
    }
    let mut query = parse_page(ItemPage { sku: (skus.len() == 1).then(|| skus[0]), ..page })?;
    query.without_attributes = !parse_attributes(attributes)?;
    if skus.len() > 1 {
        skus.iter().try_for_each(|sku| check_identifier("sku", sku)).map_err(bad_request)?;
        // Sort the SKUs, so that requests that list them in a different order share one cache entry.
        let skus: BTreeSet<&str> = skus.iter().copied().collect();
        if page.limit.is_none() {
            query.limit = query.limit.max(Some(skus.len() as u32));
        }
        query.skus = Some(skus.into_iter().map(Into::into).collect());
    }
    Ok(query)
}

/// Sets the product filter of `query` if the parameter `product` is repeated. A single product stays in
/// `query.product`, which replicas of every release support.
pub(crate) fn set_products(query: &mut ItemQuery, products: &[&str]) -> Result<(), Problem> {
    if products.len() > MAX_PRODUCTS {
        let detail = format!("product can be given at most {MAX_PRODUCTS} times: ask for the rest separately");
        return Err(bad_request(detail));
    }
    if products.len() > 1 {
        products.iter().try_for_each(|product| check_identifier("product", product)).map_err(bad_request)?;
        let distinct: BTreeSet<&str> = products.iter().copied().collect();
        query.product = None;
        query.products = Some(distinct.into_iter().map(Into::into).collect());
    }
    Ok(())
}

/// Parses the query parameter `attributes`: whether the listed items include their attributes. The default is true.
pub(crate) fn parse_attributes(text: Option<&str>) -> Result<bool, Problem> {
    text.map_or(Ok(true), str::parse).map_err(|_| bad_request("attributes must be true or false"))
}

pub(crate) fn parse_max_quantity(text: &str) -> Result<u64, Problem> {
    let quantity = digits(text).filter(|quantity| *quantity <= MAX_NUMBER);
    quantity.ok_or_else(|| bad_request(format!("max_quantity must be an integer from 0 to {MAX_NUMBER}")))
}

fn identifier(name: &str, text: Option<&str>) -> Result<Option<String>, Problem> {
    text.map_or(Ok(()), |text| check_identifier(name, text)).map_err(bad_request)?;
    Ok(text.map(Into::into))
}

fn parse_numbers(list: &str) -> Result<Vec<ItemNumber>, Problem> {
    // If the list has too many numbers, `splitn` leaves the excess in the last part, which then fails to parse.
    let numbers: Result<_, _> = list.splitn(MAX_PAGE as usize, ',').map(parse_number).collect();
    numbers.map_err(|_| bad_request(format!("numbers must be 1 to {MAX_PAGE} item numbers, separated by commas")))
}
