//! Parses and validates requests to the compatible routes (`/lookup/1`, `/buy/1`, …).

use std::{borrow::Cow, str::FromStr};

use catalog_model::{ItemNumber, MAX_NUMBER, MAX_TOPIC};
use serde::{
    Deserialize, Deserializer,
    de::{self, DeserializeOwned},
};
use serde_json::value::RawValue;

use super::{BadRequest, Operation};
use crate::{access::Access, body::MAX_BODY, number::whole, path};

/// The maximum length of an error about a body, in characters.
const MAX_MESSAGE: usize = 300;

/// The compatible routes, identified by the first segment of the path.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Endpoint {
    List,
    Search,
    Lookup,
    Quantity,
    Name,
    SetCost,
    ChangeStock,
    Buy,
    Invalidate,
}

/// The methods that a path accepts; `None` if the path does not exist (404). HEAD is included only for operations that
/// change nothing.
pub fn methods_of(path: &str) -> Option<&'static [&'static str]> {
    let (endpoint, rest) = split(path)?;
    let posts = accepts_post(endpoint);
    let writes = is_write(endpoint);
    Some(match (posts && is_post_shape(rest), writes) {
        (true, true) => &["GET", "POST"],
        (true, false) => &["GET", "HEAD", "POST"],
        (false, true) => &["GET"],
        (false, false) => &["GET", "HEAD"],
    })
}

/// What servers need to know about a request to a compatible route before they parse it.
pub(crate) struct Route<'a> {
    pub label: &'static str,
    pub access: Access,
    /// Whether the route changes state, whatever the HTTP method.
    pub writes: bool,
    /// The path after the route's name and a slash.
    pub arguments: &'a str,
}

/// `None` if `path` is not that of a compatible route.
pub(crate) fn route_of(path: &str) -> Option<Route<'_>> {
    let (endpoint, rest) = split(path)?;
    let (label, access) = match endpoint {
        Endpoint::List => ("/list", Access::Browse),
        Endpoint::Search => ("/search", Access::Browse),
        Endpoint::Lookup => ("/lookup", Access::Browse),
        Endpoint::Quantity => ("/get_quantity", Access::Browse),
        Endpoint::Name => ("/get_name", Access::Browse),
        Endpoint::SetCost => ("/update_c", Access::Edit),
        Endpoint::ChangeStock => ("/update_q", Access::Stock),
        Endpoint::Buy => ("/buy", Access::Buy),
        Endpoint::Invalidate => ("/invalidate", Access::Operate),
    };
    Some(Route { label, access, writes: is_write(endpoint), arguments: rest.unwrap_or_default() })
}

/// Parses the percent-encoded path of a GET. `None` if the path does not exist (404).
pub fn parse_get(path: &str) -> Option<Result<Operation, BadRequest>> {
    let (endpoint, rest) = split(path)?;
    Some(get(endpoint, rest))
}

/// Parses a POST. The path may end in a slash. Returns `None` if the path does not accept POST; use [`methods_of`] to
/// check whether the path exists.
pub fn parse_post(path: &str, content_type: Option<&str>, body: &[u8]) -> Option<Result<Operation, BadRequest>> {
    let (endpoint, rest) = split(path)?;
    (accepts_post(endpoint) && is_post_shape(rest)).then(|| post(endpoint, content_type, body))
}

/// Splits a path into its endpoint and the text after the next slash. That text is `None` if no slash follows.
fn split(path: &str) -> Option<(Endpoint, Option<&str>)> {
    let path = path.strip_prefix('/')?;
    let (endpoint, rest) = match path.split_once('/') {
        Some((endpoint, rest)) => (endpoint, Some(rest)),
        None => (path, None),
    };
    let endpoint = match endpoint {
        "list" => Endpoint::List,
        "search" => Endpoint::Search,
        "lookup" => Endpoint::Lookup,
        "get_quantity" => Endpoint::Quantity,
        "get_name" => Endpoint::Name,
        "update_c" => Endpoint::SetCost,
        "update_q" => Endpoint::ChangeStock,
        "buy" => Endpoint::Buy,
        "invalidate" => Endpoint::Invalidate,
        _ => return None,
    };
    Some((endpoint, rest))
}

fn accepts_post(endpoint: Endpoint) -> bool {
    !matches!(endpoint, Endpoint::List | Endpoint::Name | Endpoint::Invalidate)
}

fn is_write(endpoint: Endpoint) -> bool {
    matches!(endpoint, Endpoint::SetCost | Endpoint::ChangeStock | Endpoint::Buy | Endpoint::Invalidate)
}

fn is_post_shape(rest: Option<&str>) -> bool {
    rest.is_none_or(str::is_empty)
}

fn get(endpoint: Endpoint, rest: Option<&str>) -> Result<Operation, BadRequest> {
    let arguments: Vec<&str> = rest.map(|rest| rest.splitn(4, '/').collect()).unwrap_or_default();
    match (endpoint, &arguments[..]) {
        (Endpoint::List, []) => Ok(Operation::List),
        (Endpoint::Search, [topic]) if !topic.is_empty() => {
            Ok(Operation::Search(check_topic(decode(topic)?.into_owned())?))
        }
        (Endpoint::Lookup, [n]) => Ok(Operation::Lookup(item_number(decode(n)?.parse()?)?)),
        (Endpoint::Quantity, [n]) => Ok(Operation::Quantity(item_number(decode(n)?.parse()?)?)),
        (Endpoint::Name, [n]) => Ok(Operation::Name(item_number(decode(n)?.parse()?)?)),
        (Endpoint::Buy, [n]) => Ok(Operation::Buy(item_number(decode(n)?.parse()?)?)),
        (Endpoint::Invalidate, [n]) => Ok(Operation::Invalidate(item_number(decode(n)?.parse()?)?)),
        (Endpoint::SetCost, [n, cost]) => {
            Ok(Operation::SetCost(item_number(decode(n)?.parse()?)?, check_cost(decode(cost)?.parse()?)?))
        }
        (Endpoint::ChangeStock, [n, delta]) => {
            Ok(Operation::ChangeStock(item_number(decode(n)?.parse()?)?, check_delta(decode(delta)?.parse()?)?))
        }
        _ => Err(bad(format!("the path must be {}", shape(endpoint)))),
    }
}

fn shape(endpoint: Endpoint) -> &'static str {
    match endpoint {
        Endpoint::List => "/list",
        Endpoint::Search => "/search/<topic>",
        Endpoint::Lookup => "/lookup/<item number>",
        Endpoint::Quantity => "/get_quantity/<item number>",
        Endpoint::Name => "/get_name/<item number>",
        Endpoint::SetCost => "/update_c/<item number>/<cost>",
        Endpoint::ChangeStock => "/update_q/<item number>/<change of quantity>",
        Endpoint::Buy => "/buy/<item number>",
        Endpoint::Invalidate => "/invalidate/<item number>",
    }
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct SearchBody {
    topic: String,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ItemBody {
    item_number: Integer,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct CostBody {
    item_number: Integer,
    cost: Integer,
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct StockBody {
    item_number: Integer,
    quantity: Integer,
}

fn post(endpoint: Endpoint, content_type: Option<&str>, body: &[u8]) -> Result<Operation, BadRequest> {
    let essence = content_type.and_then(|text| text.split(';').next()).unwrap_or_default();
    if !essence.trim().eq_ignore_ascii_case("application/json") {
        return Err(BadRequest { status: 415, message: "the content type must be application/json".to_owned() });
    }
    if body.len() > MAX_BODY {
        return Err(BadRequest { status: 413, message: format!("the body is longer than {MAX_BODY} bytes") });
    }
    let item = |body: ItemBody| item_number(body.item_number);
    match endpoint {
        Endpoint::Search => Ok(Operation::Search(check_topic(object::<SearchBody>(body)?.topic)?)),
        Endpoint::Lookup => Ok(Operation::Lookup(item(object(body)?)?)),
        Endpoint::Quantity => Ok(Operation::Quantity(item(object(body)?)?)),
        Endpoint::Buy => Ok(Operation::Buy(item(object(body)?)?)),
        Endpoint::SetCost => {
            let body: CostBody = object(body)?;
            Ok(Operation::SetCost(item_number(body.item_number)?, check_cost(body.cost)?))
        }
        Endpoint::ChangeStock => {
            let body: StockBody = object(body)?;
            Ok(Operation::ChangeStock(item_number(body.item_number)?, check_delta(body.quantity)?))
        }
        Endpoint::List | Endpoint::Name | Endpoint::Invalidate => Err(bad("nothing is posted to this path".to_owned())),
    }
}

fn object<T: DeserializeOwned>(body: &[u8]) -> Result<T, BadRequest> {
    // Serde alone would also accept an array.
    if body.trim_ascii_start().first() != Some(&b'{') {
        return Err(bad("the body is not a JSON object".to_owned()));
    }
    // The error may quote the body, so limit its length.
    serde_json::from_slice(body)
        .map_err(|e| bad(format!("the body is not the operation's: {e}").chars().take(MAX_MESSAGE).collect()))
}

/// An integer in a request. [`Integer::OutOfRange`] stands for any value outside `i64`, and fails every range check.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
enum Integer {
    Value(i64),
    OutOfRange,
}

/// The error for text that is not a sequence of digits with an optional leading `-`.
struct NotAnInteger;

impl From<NotAnInteger> for BadRequest {
    fn from(_: NotAnInteger) -> Self {
        bad("a number in the path is not an integer".to_owned())
    }
}

impl FromStr for Integer {
    type Err = NotAnInteger;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let digits = text.strip_prefix('-').unwrap_or(text);
        if digits.is_empty() || !digits.bytes().all(|b| b.is_ascii_digit()) {
            return Err(NotAnInteger);
        }
        Ok(text.parse().map_or(Self::OutOfRange, Self::Value))
    }
}

/// Accepts `1`, `1.0` and `"1"`.
impl<'de> Deserialize<'de> for Integer {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let json = <&RawValue>::deserialize(deserializer)?.get();
        let quoted = || serde_json::from_str::<String>(json).ok()?.parse().ok();
        let huge = || (json.parse::<f64>().ok()?.abs() > MAX_NUMBER as f64).then_some(Self::OutOfRange);
        let integer = whole(json).map(Self::Value).or_else(quoted).or_else(huge);
        integer.ok_or_else(|| de::Error::custom("expected an integer or a string of digits"))
    }
}

fn item_number(n: Integer) -> Result<ItemNumber, BadRequest> {
    match n {
        Integer::Value(n) if n >= 1 && n.unsigned_abs() <= MAX_NUMBER => Ok(n.unsigned_abs()),
        _ => Err(bad(format!("an item number must be from 1 to {MAX_NUMBER}"))),
    }
}

fn check_cost(cost: Integer) -> Result<u64, BadRequest> {
    match cost {
        Integer::Value(cost) if cost >= 0 && cost.unsigned_abs() <= MAX_NUMBER => Ok(cost.unsigned_abs()),
        _ => Err(bad(format!("a cost must be from 0 to {MAX_NUMBER}"))),
    }
}

fn check_delta(delta: Integer) -> Result<i64, BadRequest> {
    match delta {
        Integer::Value(delta) if delta.unsigned_abs() <= MAX_NUMBER => Ok(delta),
        _ => Err(bad(format!("a change of quantity must be from -{MAX_NUMBER} to {MAX_NUMBER}"))),
    }
}

fn check_topic(topic: String) -> Result<String, BadRequest> {
    if topic.len() > MAX_TOPIC {
        return Err(bad(format!("a topic must not be longer than {MAX_TOPIC} bytes")));
    }
    Ok(topic)
}

fn decode(segment: &str) -> Result<Cow<'_, str>, BadRequest> {
    path::decode(segment).ok_or_else(|| bad("the path is not percent-encoded UTF-8".to_owned()))
}

fn bad(message: String) -> BadRequest {
    BadRequest { status: 400, message }
}
