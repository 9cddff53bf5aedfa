import type { StoreError } from "./errors.js";
import type * as T from "./types.js";

export { InvalidWebhook, OutcomeUnknown, Refused, StoreError, Unavailable } from "./errors.js";
export * from "./refusals.js";
export type { T as Types };

export interface StoreOptions {
  /** With a token, each URL must be `https://` or on this machine. */
  token?: string | null;
  /** Lets the token cross a network unencrypted, to an `http://` URL of another machine. */
  allowHttp?: boolean;
  /** The timeout for a whole call, including its retries, in seconds. The default is 20. */
  timeout?: number;
  /** The timeout for one attempt of a call, in seconds. The default is 6. */
  attemptTimeout?: number;
  /**
   * How many seconds a call waits for a response before it also sends the request to the next front end. The default is
   * 0.25. `Infinity` disables these parallel requests.
   */
  hedgeAfter?: number;
  /** Replaces the global `fetch`. The function must honour the request's `signal`. */
  fetch?: (url: string, request: RequestInit) => Promise<Response>;
}

export const VERSION: string;

/** Options that every method accepts in its last argument. */
export interface CallOptions {
  /** Overrides the client's `timeout` for this call, in seconds. */
  timeout?: number;
  /** Aborts the call. The call then throws the signal's reason, or `OutcomeUnknown` if a write may have been sent. */
  signal?: AbortSignal;
}

/**
 * One page of a list. To get the next page, pass `next` as `after` with the same filters. On the last page, `next` is
 * null.
 */
export interface Page<Entry> {
  data: Entry[];
  next: string | null;
}

/** An item's number, or its SKU as text, with or without `sku:`. */
export type ItemId = number | string;
/** `key` is the idempotency key. If it is omitted, the library generates a key for this call. */
type Key = { key?: string } & CallOptions;
type NeedsKey = { key: string } & CallOptions;
/**
 * After a restore, the store is closed: a new order, hold, purchase of a hold or shipment throws `StoreClosed`, and its
 * key stays unused. `lost: true` lets such a write pass. Pass it only to enter again what the restore has lost.
 */
type Lost = { lost?: boolean };
type Read = { read?: "linearizable"; min_revision?: number | null } & CallOptions;
/** The options for a stream. Aborting `signal` ends the loop that reads the stream. */
type Abortable = { signal?: AbortSignal; timeout?: number };
type List<Entry> = AsyncGenerator<Entry, void>;

/** One page of the feed of changed items. Save the cursor `next` together with the data that you have copied. */
export interface Changes {
  items: T.Item[];
  withdrawn: number[];
  next: string;
}

/**
 * A client for one store. Create a single instance and share it. An `id` argument is the id of an order or hold, or the
 * idempotency key that created it.
 *
 * The store refuses a request that could mean two things, and each method says which option answers that. A refusal is
 * remembered under its key, so send the answer with a new `key`. If your program cannot know the answer, ask a person.
 */
export class Store {
  /** @param urls the front ends */
  constructor(urls: string | string[], options?: StoreOptions);

  items: {
    /**
     * Returns an item, even if it is not on sale. `stock: true` adds the same figures as in a list. For an item that is
     * not on sale, it needs the right `read`.
     */
    get(item: ItemId, options?: { stock?: boolean } & Read): Promise<T.Item>;
    /**
     * Looks up items by SKU, with one request per 200 SKUs. The result omits unknown SKUs and, by default, items that
     * are not on sale.
     */
    bySku(skus: Iterable<string>, filters?: T.ItemFilter & CallOptions): Promise<Map<string, T.Item>>;
    list(filters?: T.ItemFilter & CallOptions): List<T.Item>;
    page(filters?: T.ItemFilter & CallOptions): Promise<Page<T.Item>>;
    /** Counts the items that match the filters, in total and per topic (category). */
    summary(filters?: T.SummaryFilter & CallOptions): Promise<T.ItemSummary>;
    /**
     * Adds an item. Throws `WithdrawnCommitted` if a withdrawn item with this SKU has units to ship: leave those out of
     * the quantity, and pass `without_withdrawn: true`.
     */
    create(item: T.NewItem & Key): Promise<T.Item>;
    /**
     * Changes the given fields of an item. null removes a field.
     * - `DeliveryUnclear`: pass `arrived`, which says whether `add_quantity` brings the promised units.
     * - `LocationNeeded`: pass the `location` from which `add_quantity` removes units.
     * - `CountNeeded`: turn tracking on with `stock.count` and `tracked: true` instead.
     * - `PriceNeeded`: the item has never had a price, so pass `cost` with `on_sale`. 0 is a price.
     */
    update(item: ItemId, change: T.ItemChange & Key): Promise<T.Item>;
    withdraw(item: ItemId, options?: { end_holds?: boolean } & Key): Promise<void>;
    /** Adds or updates up to 1,000 items, all or none. Answer the refusals of `create` and `update` in the row. */
    batch(items: T.ImportRow[], options?: T.ImportOptions & Key): Promise<T.Imported>;
    /**
     * Yields pages of the items that changed since the cursor `after`, or of all items without a cursor. A copy that
     * has applied the last page equals the store.
     */
    changes(options?: { after?: string | null; limit?: number } & CallOptions): List<Changes>;
    /**
     * Streams item changes live and indefinitely, one revision at a time. Throws `Compacted` if the store no longer has
     * the next revision, so no change is skipped silently.
     */
    watch(options?: { after?: number | null } & Abortable): List<T.WatchChange>;
    waitingList(item: ItemId, options?: CallOptions): Promise<T.WaitingList>;
    /** Opens the item's limited sale now, so that its waiting list starts being served. */
    open(item: ItemId, options?: CallOptions): Promise<T.WaitingList>;
  };

  stock: {
    get(item: ItemId, options?: Read): Promise<T.Stock>;
    /**
     * Sets an item's stock to a counted figure.
     * - `ConditionNeeded`: pass the figure that the store had when the count began, as `if_on_shelf` for `on_shelf` or
     *   `if_on_hand` for `on_hand`. `overwrite: true` instead undoes whatever was sold or delivered meanwhile.
     * - `CountUnclear`: pass `on_shelf` if the figure includes sold, unshipped units, else `without_committed: true`.
     * - `WithdrawnCommitted`: leave out the withdrawn item's sold units, and pass `without_withdrawn: true`.
     */
    count(item: ItemId, count: T.StockCount & Key): Promise<T.Stock>;
    /**
     * Sets the stock of several items, or adds delivered units for rows with `add_quantity`. Either all rows are
     * applied or none. A count's row says what `count` does, and a delivery's row may need `arrived`. The option
     * `overwrite: true` applies to all counts without a condition.
     */
    batch(counts: T.StockRow[], options?: T.StockOptions & Key): Promise<T.Counted>;
    transfer(lines: T.ReturnLine[], options: T.TransferOptions & Key): Promise<T.Transfer>;
    /**
     * Returns the units on each shelf at the end of `day`, with the rows of all pages. `progress` is called after each
     * page, with the percentage of the later changes that the store has read.
     */
    report(filters?: T.StockFilter & { progress?: (percent: number) => void } & CallOptions): Promise<T.StockReport>;
  };

  orders: {
    /**
     * Places an order for all lines or none, at most once per idempotency `key`. Throws `Cancelled` if the order with
     * this key was cancelled. With `shipped`, throws `LocationUnclear` if the units could have left several shelves:
     * pass `locations`.
     */
    create(lines: T.NewLine[], options: T.OrderOptions & NeedsKey & Lost & { ahead?: boolean }): Promise<T.Order>;
    /**
     * Places several independent orders. For each order, the result has the order or the error that `create` would have
     * produced.
     */
    batch(orders: T.OrderBatchEntry[], options: NeedsKey & Lost): Promise<Array<T.Order | StoreError>>;
    get(id: string, options?: Read): Promise<T.Order>;
    list(filters?: T.OrderFilter & CallOptions): List<T.Order>;
    page(filters?: T.OrderFilter & CallOptions): Promise<Page<T.Order>>;
    /**
     * Cancels an order, and takes all its units back. If the order or hold with this key has not reached the store yet,
     * the store will refuse it on arrival.
     *
     * Throws `CancellationUnclear` if units were shipped, and `CountedSince` if a count may have included them. Pass
     * `restock_shipped`: true only if they are back on the shelf, and no count has included them.
     */
    cancel(id: string, options?: T.Cancellation & CallOptions): Promise<T.CancelResult>;
    /**
     * Records a return of `lines`, or by default of all units that have not been returned yet.
     * - `ReturnUnclear`: pass `unshipped`, which is false for units that came back from the customer.
     * - `PriceUnclear`: the units had different prices, so give each row its `line`.
     * - `LossUnclear`: pass `missing`, which is true for units that were not found, and false for damaged ones.
     * - `CountedSince`: pass `restock`, which is true only if the count did not include the units. Until you are asked,
     *   leave it out for goods that can be sold again.
     */
    takeBack(id: string, options: T.NewReturn & NeedsKey): Promise<T.Order>;
    /** Records an `amount` that was paid back without goods, for one `line` or the whole order. */
    refund(id: string, options: T.NewRefund & NeedsKey): Promise<T.Order>;
    /** Records a shipment of `lines`, or by default of all units that have not been shipped yet. */
    ship(id: string, options?: T.NewShipment & Key & Lost): Promise<T.Order>;
    /** Returns the order's shipments, oldest first, including cancelled shipments. */
    shipments(id: string, options?: Read): Promise<T.Shipment[]>;
    /** Changes a shipment's reference (tracking number). null removes the reference. */
    updateShipment(id: string, shipment: number, change: { reference: string | null; reason?: string } & Key): Promise<T.Order>;
    /**
     * Cancels a shipment. The shipment's units count as on the shelf and unshipped again. Throws `CountedSince` if a
     * count may have included them. Pass `restock`: true only if it did not.
     */
    cancelShipment(id: string, shipment: number, options?: { restock?: boolean; reason?: string } & Key): Promise<T.Order>;
    /**
     * Reassigns `lines`, or by default all unshipped units, so that they ship from the location `to`. With
     * `restock: false`, throws `LossUnclear` if the old units could be missing or damaged: pass `missing`.
     */
    reallocate(id: string, options: T.NewReallocation & Key): Promise<T.Order>;
    /** Removes `customer` and `note` from one order or hold. Safe to repeat. */
    erase(id: string, options?: CallOptions): Promise<void>;
  };

  channels: {
    /**
     * Reports the current state of an order from a sales channel, and returns the order's newest version. Reports are
     * safe to repeat, and may arrive out of order.
     */
    report(channel: string, number: string | number | bigint, lines: T.ReportLine[], options: T.ReportOptions & CallOptions): Promise<T.Order>;
    get(channel: string, number: string | number | bigint, options?: Read): Promise<T.Order>;
  };

  holds: {
    /**
     * Reserves all lines or none, at most once per idempotency `key`. A repeated call returns the existing hold with
     * its current `state`.
     */
    create(lines: T.NewLine[], options: T.HoldOptions & NeedsKey & Lost): Promise<T.Hold>;
    /**
     * Turns a hold into an order. Safe to repeat. Throws `Cancelled` if the order has since been cancelled. With
     * `shipped`, throws `LocationUnclear` if the units could have left several shelves: pass `locations`.
     */
    buy(id: string, options?: { ahead?: boolean; shipped?: boolean; locations?: string[] } & Lost & CallOptions): Promise<T.Order>;
    /**
     * Turns a paid hold into its order, or returns null if the id is cancelled for good. Safe to repeat.
     *
     * If the hold was released, or has ended and its units are gone, this call cancels it, so that no delayed request
     * can buy it. With `keep` or `lost`, missing units throw their refusal instead, and the hold can be bought later.
     *
     * An error settles nothing: neither ship nor refund, and call again. That includes `NoSuchHold`, because an unknown
     * hold may have been bought before a restore, and `NotOnSale`, because the sale may only be paused.
     */
    settle(id: string, options?: { keep?: boolean } & Lost & CallOptions): Promise<T.Order | null>;
    extend(id: string, options: { seconds: number } & Key): Promise<T.Hold>;
    /** Releases a hold, which frees its units. Safe to repeat. */
    release(id: string, options?: CallOptions): Promise<void>;
    /** Releases all holds and waiting-list entries created with the access token `name`. Safe to repeat. */
    releaseBy(name: string, options?: CallOptions): Promise<T.HoldsReleased>;
    /** Counts the holds and held units per access token. The token with the most units comes first. */
    summary(options?: Read): Promise<T.HoldSummary>;
    get(id: string, options?: Read): Promise<T.Hold>;
    list(filters?: T.HoldFilter & CallOptions): List<T.Hold>;
    page(filters?: T.HoldFilter & CallOptions): Promise<Page<T.Hold>>;
  };

  journal: {
    /** Yields the journal entries that exist now. To continue later, pass the last entry's `cursor` as `after`. */
    list(filters?: T.JournalFilter & CallOptions): List<T.JournalEntry>;
    page(filters?: T.JournalFilter & CallOptions): Promise<Page<T.JournalEntry>>;
    /** Yields the existing journal entries, and then streams new entries indefinitely. */
    follow(filters?: T.JournalFilter & Abortable): List<T.JournalEntry>;
  };

  sales: { get(filters?: T.SalesFilter & CallOptions): Promise<T.SalesReport> };

  locations: {
    list(options?: CallOptions): List<T.Location>;
    put(code: string, change?: T.LocationChange & Key): Promise<T.Location>;
    remove(code: string, options?: Key): Promise<void>;
    /** Returns a location's stock as CSV. Importing the file sets the stock of that location to the file's counts. */
    countSheet(code: string, options?: CallOptions): Promise<string>;
  };

  shop: {
    get(options?: CallOptions): Promise<T.Shop>;
    /**
     * Changes the shop's settings. null removes a setting. Setting `erase_after_days` without `confirm_erasure` throws
     * `ErasureUnconfirmed`. Changing or removing the currency converts no price, and throws `CurrencyUnclear` without
     * `keep_prices: true`.
     */
    update(change: T.ShopChange & Key): Promise<T.Shop>;
    /**
     * Lets a store that is closed after a restore sell again. Enter what was lost first, or units are sold twice. It
     * changes nothing in an open store.
     */
    reopen(options?: Key): Promise<T.Shop>;
    /** Counts the orders that this `erase_after_days` would erase now. It changes nothing. */
    previewErasure(days: number, options?: CallOptions): Promise<T.ErasurePreview>;
    /** Returns the progress of the automatic erasure of personal data from old orders. */
    retention(options?: Read): Promise<T.Retention>;
  };

  customers: {
    /** Removes `customer` and `note` from all of a customer's orders and holds. Safe to repeat. */
    erase(customer: string, options?: CallOptions): Promise<void>;
  };

  webhooks: {
    /**
     * Verifies a webhook delivery like `verifyWebhook`, and types each event's `data` by its `type`. A newer store can
     * send event types that are not listed.
     */
    verify(...delivery: Parameters<typeof verifyWebhook>): Promise<T.Event[]>;
    /** Creates a webhook. Only `create` and `rotate` return the webhook's signing `secret`. */
    create(webhook: T.NewWebhook & Key): Promise<T.Webhook>;
    get(id: string, options?: CallOptions): Promise<T.Webhook>;
    list(options?: CallOptions): List<T.Webhook>;
    update(id: string, change: T.WebhookChange & Key): Promise<T.Webhook>;
    seek(id: string, options: { after: string } & Key): Promise<T.Webhook>;
    rotate(id: string, options?: Key): Promise<T.Webhook>;
    /** Sends a test event to the webhook. Waits at least 45 s for the result, even if `timeout` is shorter. */
    test(id: string, options?: Key): Promise<T.WebhookAttempt>;
    remove(id: string, options?: Key): Promise<void>;
  };

  /** Calls any `/v1` route, such as `/v1/cluster`, with the same retries and errors as the other methods. */
  request(method: string, path: string, body?: unknown, options?: Key): Promise<any>;
}

/**
 * Returns how many units a new customer could buy, or `unlimited` if the item never runs out. `item` is an `Item` or a
 * `Stock`. Throws if the field `sellable` was not fetched.
 */
export function sellableUnits(item: T.Item | T.Stock, options: { unlimited: number }): number;

/**
 * One event of a webhook delivery. `id` stays the same when the event is delivered again. `data` is a journal entry or
 * an item.
 */
export interface WebhookEvent {
  id: string;
  type: string;
  timestamp: string;
  revision?: number;
  data: Record<string, any>;
}

/**
 * Verifies a webhook delivery and returns its events, or throws `InvalidWebhook`. `body` must be the raw request body.
 */
export function verifyWebhook(
  body: string | Uint8Array | ArrayBuffer,
  headers: Headers | Record<string, string | string[] | undefined>,
  secret: string,
  options?: { now?: number },
): Promise<WebhookEvent[]>;

/** Returns the signature headers that the store would send with `body`, for testing a webhook receiver. */
export function signWebhook(
  body: string | Uint8Array | ArrayBuffer,
  secret: string,
  options?: { id?: string; now?: number },
): Promise<Record<string, string>>;
