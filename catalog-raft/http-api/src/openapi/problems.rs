//! Descriptions of the error responses that several routes have.

pub(crate) const BAD_REQUEST: &str = "`bad-request`: the request is malformed, and nothing was done. See `detail`.";
pub(crate) const TOKEN_NEEDED: &str = "`token-needed`: no token, or an unknown one. `right` is what it must permit.";
pub(crate) const FORBIDDEN: &str = "`not-permitted`: the token lacks the `right`. `foreign-page`: a browser sent it \
    for a site that is not in the layout's `allowed_origins`. `fetched-ahead`: a browser sent it before anybody clicked.";
pub(crate) const REQUEST_TIMEOUT: &str = "`request-timeout`: the body did not arrive in time. Retry with the same key.";
pub(crate) const CONTENT_TOO_LARGE: &str = "`content-too-large`: the body exceeds 64 KiB, 1 MiB for a batch, or 8 MiB \
    for a batch of items with identifiers, options or attributes.";
pub(crate) const UNSUPPORTED_MEDIA_TYPE: &str = "`unsupported-media-type`: send `Content-Type: application/json`.";
pub(crate) const UNPROCESSABLE: &str = "`invalid-item`, `invalid-order`, `invalid`, `too-large`: a value is out of \
    range. `customer-needed`: `item_number` has a limit for each customer. `key-reused`: the key was used for another \
    request. `expired`: the request came too late to be told from a retry; look whether it took effect before you use \
    a new key. `discount-too-large`: the lines cost only `left`. `too-many-rows`: split the order. \
    `request-blocked`: the operator has blocked this request; this attempt did nothing, and a retry will not help.";
pub(crate) const OVERLOADED: &str = "`overloaded`: too many requests are waiting. `rate-exceeded`: more than the \
    token's rate. This attempt did nothing, but an earlier one may have: retry.";
pub(crate) const UNAVAILABLE: &str = "`unavailable`: no majority of the replicas, or none that is new enough; this \
    attempt did nothing. `outcome-unknown`: the write may have taken effect. Retry, with the key that the response \
    names if it names one.";
pub(crate) const INDEX_NOT_READY: &str = "`index-not-ready`: the replica is indexing older orders, and is `percent` \
    done. `unavailable`: no majority of the replicas, or none that is new enough. Retry.";

pub(crate) const NO_SUCH_ITEM: &str = "`no-such-item`: there is no item with this `item_number` or `sku`. \
    `no-such-location`, if the request names a `location`.";
pub(crate) const NO_SUCH_LOCATION: &str = "`no-such-location`: there is no `location` with this code.";
pub(crate) const NO_SUCH_ORDER: &str = "`no-such-order`, with `cancelled` if the id was cancelled before it was used.";
pub(crate) const NO_SUCH_HOLD: &str = "`no-such-hold`. `cancelled`, `released`, `ended` or `order` say what became of \
    the hold. Without them the store does not know.";
pub(crate) const UPGRADE_REQUIRED: &str = "`upgrade-required`: the option needs `catalogctl upgrade finish` first.";
pub(crate) const NUMBER_TAKEN: &str = "`number-taken`: a number belongs or belonged to another item. For a batch, `items` lists \
    the first hundred of `count` rows.";
pub(crate) const ITEM_CONFLICT: &str = "`sku-taken`, `source-id-taken`: `item_number` has it; in a batch, `index` is \
    the row. `below-held`: an item that is to be tracked again has more units `held` than `on_hand`. \
    `sale-running`: `opens_at` cannot be set while customers of an open sale wait. \
    `item-is-kit`: a kit has no stock of its own. `cannot-be-kit`: the item has units, or is a part of `kit`. \
    `cannot-be-part`: `item_number` is a kit, or is in too many. \
    `upgrade-required`: a field needs `catalogctl upgrade finish` first.";
pub(crate) const CHANGED_SINCE: &str = "`changed-since`: the condition does not hold. `etag` is the current tag.";
pub(crate) const NOT_COUNTED: &str = "`below-held`: more units of `item_number` are `held` than were counted. \
    `stock-changed`: `on_hand` differs from `if_on_hand`, or `on_shelf` from `if_on_shelf`. `below-committed`: the `orders` have \
    more units `committed` than were counted; `accept_shortage` records them as owed. \
    `location-needed`: the item has units outside `main`. `item-is-kit`: count its parts. \
    `count-unclear`: with `strict_stock`, send `on_shelf`, or `on_hand` with `without_committed`. \
    `upgrade-required`: run `catalogctl upgrade finish` first.";
pub(crate) const ALREADY_BOUGHT: &str = "`already-bought`: the hold has become `order`.";
pub(crate) const NOT_HELD: &str = "`still-waiting`: it is a place in a waiting list. `not-served`: it was one, and \
    ended without units.";
pub(crate) const NOT_SOLD: &str = "Nothing was bought or held. `out-of-stock`: fewer units of `item_number` are `left` \
    than `wanted`, and `lines` has every short line; `held` ones may come back, first to those who are `waiting`. \
    `price-changed`: its `cost` is above `max_unit_cost`. `limit-reached`: the customer `has` so many, \
    and can have `limit`. `cancelled`: the order was cancelled before it came. `already-bought`: the hold has become \
    `order`. `not-on-sale`: `item_number` is not on sale. `not-open`: its sale opens at `opens_at`. \
    `cannot-fill`: without `split`, no location has all lines. `never-sells`: the `location` does not sell. \
    If `item_number` is a part, `kit` names its kit. \
    `upgrade-required`: an option needs `catalogctl upgrade finish` first.";
pub(crate) const NOT_PROMISED: &str = "`cannot-promise`: a promise needs shipments, and a tracked item that ships. \
    `below-promised`: only so many units are `promised`. `units-promised`: they must arrive or be taken back first. \
    `delivery-unclear`: with `strict_stock`, say in `arrived` whether these are the `promised` units.";
