import type { StoreError } from "./errors.js";
import type * as T from "./types.js";

export { InvalidWebhook, OutcomeUnknown, Refused, StoreError, Unavailable } from "./errors.js";
export * from "./refusals.js";
export type { T as Types };

export interface StoreOptions {
  token?: string | null;
  /** Seconds for a call with all its attempts. 20 by default. */
  timeout?: number;
  /** Seconds for one attempt. 6 by default. */
  attemptTimeout?: number;
  /** Seconds without a response until a call tries the next front end too. 0.25 by default; `Infinity` turns it off. */
  hedgeAfter?: number;
  /** In place of the global one. It must honour the request's `signal`. */
  fetch?: (url: string, request: RequestInit) => Promise<Response>;
}

export const VERSION: string;

/** Every method takes these in its last argument. */
export interface CallOptions {
  /** In place of the client's. */
  timeout?: number;
  /** Throws its reason, or `OutcomeUnknown` if a write may have been sent. */
  signal?: AbortSignal;
}

/** A page of a list. For the following one, pass `next` as `after`, with the same filters. null ends the list. */
export interface Page<Entry> {
  data: Entry[];
  next: string | null;
}

/** An item's number, or its SKU as text. */
export type ItemId = number | string;
/** The idempotency key. Without one, the library makes one for this call. */
type Key = { key?: string } & CallOptions;
type NeedsKey = { key: string } & CallOptions;
type Read = { read?: "linearizable"; min_revision?: number | null } & CallOptions;
/** Aborting ends the loop over a stream. */
type Abortable = { signal?: AbortSignal; timeout?: number };
type List<Entry> = AsyncGenerator<Entry, void>;

/** A page of the feed of changed items. Save `next` together with what you have copied. */
export interface Changes {
  items: T.Item[];
  withdrawn: number[];
  next: string;
}

/** A client of one store. Make one and share it. An `id` is an id, or the key that the order or hold was made with. */
export class Store {
  /** @param urls the front ends */
  constructor(urls: string | string[], options?: StoreOptions);

  items: {
    get(item: ItemId, options?: Read): Promise<T.Item>;
    /** Up to 200 SKUs take one request. Unknown ones are left out, and by default those that are not on sale. */
    bySku(skus: Iterable<string>, filters?: T.ItemFilter & CallOptions): Promise<Map<string, T.Item>>;
    list(filters?: T.ItemFilter & CallOptions): List<T.Item>;
    page(filters?: T.ItemFilter & CallOptions): Promise<Page<T.Item>>;
    /** How many items match, in all and for each topic. */
    summary(filters?: T.SummaryFilter & CallOptions): Promise<T.ItemSummary>;
    create(item: T.NewItem & Key): Promise<T.Item>;
    /** null removes a member. */
    update(item: ItemId, change: T.ItemChange & Key): Promise<T.Item>;
    withdraw(item: ItemId, options?: { end_holds?: boolean } & Key): Promise<void>;
    /** Adds or updates up to 1,000 items, all or none. */
    batch(items: T.ImportRow[], options?: T.ImportOptions & Key): Promise<T.Imported>;
    /** Pages of the items that have changed since a cursor, or of all. After the last, a copy equals the store. */
    changes(options?: { after?: string | null; limit?: number } & CallOptions): List<Changes>;
    /** Each revision that changes items, live and without end. Throws `Compacted` rather than skip one. */
    watch(options?: { after?: number | null } & Abortable): List<T.WatchChange>;
    waitingList(item: ItemId, options?: CallOptions): Promise<T.WaitingList>;
    /** Opens a limited sale now. */
    open(item: ItemId, options?: CallOptions): Promise<T.WaitingList>;
  };

  stock: {
    get(item: ItemId, options?: Read): Promise<T.Stock>;
    count(item: ItemId, count: T.StockCount & Key): Promise<T.Stock>;
    /** Counts, or a delivery as rows with `add_quantity`: all or none. */
    batch(counts: T.StockRow[], options?: T.StockOptions & Key): Promise<T.Counted>;
    transfer(lines: T.ReturnLine[], options: T.TransferOptions & Key): Promise<T.Transfer>;
  };

  orders: {
    /** Buys all lines or none, once for each `key`. Throws `Cancelled` if that order was cancelled. */
    create(lines: T.NewLine[], options: T.OrderOptions & NeedsKey & { ahead?: boolean }): Promise<T.Order>;
    /** Places independent orders. Returns for each what `create` would return or throw. */
    batch(orders: T.OrderBatchEntry[], options: NeedsKey): Promise<Array<T.Order | StoreError>>;
    get(id: string, options?: Read): Promise<T.Order>;
    list(filters?: T.OrderFilter & CallOptions): List<T.Order>;
    page(filters?: T.OrderFilter & CallOptions): Promise<Page<T.Order>>;
    /** Takes everything back. An order or hold with this key that has not arrived yet will be refused. */
    cancel(id: string, options?: T.Cancellation & CallOptions): Promise<T.CancelResult>;
    /** A return of `lines`, or of all that is left. */
    takeBack(id: string, options: T.NewReturn & NeedsKey): Promise<T.Order>;
    /** Records an `amount` that was paid back without goods, for one `line` or the whole order. */
    refund(id: string, options: T.NewRefund & NeedsKey): Promise<T.Order>;
    /** A shipment of `lines`, or of all that is left. */
    ship(id: string, options?: T.NewShipment & Key): Promise<T.Order>;
    /** Oldest first, with those that were cancelled. */
    shipments(id: string, options?: Read): Promise<T.Shipment[]>;
    /** null removes the reference. */
    updateShipment(id: string, shipment: number, change: { reference: string | null; reason?: string } & Key): Promise<T.Order>;
    /** Its units are on the shelf, and left to ship again. */
    cancelShipment(id: string, shipment: number, options?: { reason?: string } & Key): Promise<T.Order>;
    /** Has the location `to` ship `lines`, or all that is left. */
    reallocate(id: string, options: T.NewReallocation & Key): Promise<T.Order>;
    /** Removes `customer` and `note` from one order or hold. Safe to repeat. */
    erase(id: string, options?: CallOptions): Promise<void>;
  };

  channels: {
    /** Says how a channel's order looks now, and returns its newest version. Safe to repeat, in any order. */
    report(channel: string, number: string | number | bigint, lines: T.ReportLine[], options: T.ReportOptions & CallOptions): Promise<T.Order>;
    get(channel: string, number: string | number | bigint, options?: Read): Promise<T.Order>;
  };

  holds: {
    /** Reserves all lines or none, once for each `key`. A repeated call returns the hold in its present `state`. */
    create(lines: T.NewLine[], options: T.HoldOptions & NeedsKey): Promise<T.Hold>;
    /** Safe to repeat. Throws `Cancelled` if the order was cancelled since. */
    buy(id: string, options?: { ahead?: boolean; shipped?: boolean } & CallOptions): Promise<T.Order>;
    extend(id: string, options: { seconds: number } & Key): Promise<T.Hold>;
    /** Safe to repeat. */
    release(id: string, options?: CallOptions): Promise<void>;
    /** Releases all holds and waiting places of the token with this name. Safe to repeat. */
    releaseBy(name: string, options?: CallOptions): Promise<T.HoldsReleased>;
    /** What each token holds, the most units first. */
    summary(options?: Read): Promise<T.HoldSummary>;
    get(id: string, options?: Read): Promise<T.Hold>;
    list(filters?: T.HoldFilter & CallOptions): List<T.Hold>;
    page(filters?: T.HoldFilter & CallOptions): Promise<Page<T.Hold>>;
  };

  journal: {
    /** The entries up to now. To continue later, pass the last `cursor` as `after`. */
    list(filters?: T.JournalFilter & CallOptions): List<T.JournalEntry>;
    page(filters?: T.JournalFilter & CallOptions): Promise<Page<T.JournalEntry>>;
    /** As `list`, and then live and without end. */
    follow(filters?: T.JournalFilter & Abortable): List<T.JournalEntry>;
  };

  sales: { get(filters?: T.SalesFilter & CallOptions): Promise<T.SalesReport> };

  locations: {
    list(options?: CallOptions): List<T.Location>;
    put(code: string, change?: T.LocationChange & Key): Promise<T.Location>;
    remove(code: string, options?: Key): Promise<void>;
    /** CSV that an import reads back as the count of this location. */
    countSheet(code: string, options?: CallOptions): Promise<string>;
  };

  shop: {
    get(options?: CallOptions): Promise<T.Shop>;
    /** null removes a member. Without `confirm_erasure`, `erase_after_days` throws `ErasureUnconfirmed`. */
    update(change: T.ShopChange & Key): Promise<T.Shop>;
    /** Counts the orders that this `erase_after_days` would erase now. It changes nothing. */
    previewErasure(days: number, options?: CallOptions): Promise<T.ErasurePreview>;
    /** How far erasure by age has come. */
    retention(options?: Read): Promise<T.Retention>;
  };

  customers: {
    /** Removes `customer` and `note` from all of a customer's orders and holds. Safe to repeat. */
    erase(customer: string, options?: CallOptions): Promise<void>;
  };

  webhooks: {
    /** As `verifyWebhook`, with `data` typed by `type`. A later store can send types that are not listed. */
    verify(...delivery: Parameters<typeof verifyWebhook>): Promise<T.Event[]>;
    /** Only this and `rotate` return the `secret`. */
    create(webhook: T.NewWebhook & Key): Promise<T.Webhook>;
    get(id: string, options?: CallOptions): Promise<T.Webhook>;
    list(options?: CallOptions): List<T.Webhook>;
    update(id: string, change: T.WebhookChange & Key): Promise<T.Webhook>;
    seek(id: string, options: { after: string } & Key): Promise<T.Webhook>;
    rotate(id: string, options?: Key): Promise<T.Webhook>;
    /** Sends one event, and waits at least 45 s for the result, whatever the `timeout`. */
    test(id: string, options?: Key): Promise<T.WebhookAttempt>;
    remove(id: string, options?: Key): Promise<void>;
  };

  /** Any other route, such as `/v1/cluster`, with the same retries and errors. */
  request(method: string, path: string, body?: unknown, options?: Key): Promise<any>;
}

/** What a new customer could buy, or `unlimited` if the item never runs out. Throws if the figure was not fetched. */
export function sellableUnits(item: T.Item | T.Stock, options: { unlimited: number }): number;

/** An event of a delivery. `id` is the same if it is sent again. `data` is a journal entry, or an item. */
export interface WebhookEvent {
  id: string;
  type: string;
  timestamp: string;
  revision?: number;
  data: Record<string, any>;
}

/** Returns the events of a delivery, one or a batch, or throws `InvalidWebhook`. `body` must be as it arrived. */
export function verifyWebhook(
  body: string | Uint8Array | ArrayBuffer,
  headers: Headers | Record<string, string | string[] | undefined>,
  secret: string,
  options?: { now?: number },
): Promise<WebhookEvent[]>;

/** The headers with which the store would send `body`, for the tests of a receiver. */
export function signWebhook(
  body: string | Uint8Array | ArrayBuffer,
  secret: string,
  options?: { id?: string; now?: number },
): Promise<Record<string, string>>;
