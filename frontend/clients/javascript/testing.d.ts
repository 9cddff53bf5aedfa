// A throw-away store for your tests, with a clock that they can move. It needs Node.js on Linux.

import type { Store } from "./index.js";

export interface DevStoreOptions {
  /** An item file to start with. */
  items?: string | URL;
  currency?: string;
  /** The rights of each token to make, such as `{ shop: "read,buy" }`. The store then requires tokens. */
  tokens?: Record<string, string>;
  /** The `host:port` of each receiver that webhooks may call. */
  allowWebhooks?: string[];
  /** The origins of web pages that may use the store. */
  allowOrigins?: string[];
  /** The folder of the store's programs. By default that in `CATALOG_STORE_BIN`, or else they are looked for in `PATH`. */
  programs?: string;
  /** Seconds for the start. The default is 60. */
  timeout?: number;
}

export interface Span {
  seconds?: number;
  minutes?: number;
  hours?: number;
  days?: number;
}

/** The store's clock. It keeps running, and can only be moved ahead. */
export interface Clock {
  /** Returns the new time, once all that the time causes has happened. A number is in seconds. */
  advance(span: number | Span): Promise<Date>;
  now(): Promise<Date>;
}

export interface DevStore {
  url: string;
  /** The secret of each token. `admin` has all rights. */
  tokens: Record<string, string>;
  /** A client that may do everything. */
  client: Store;
  clock: Clock;
  /** The next `count` writes of any client take effect, but their connections close without a response. */
  loseNextResponse(count?: number): Promise<void>;
  /** How many responses were lost so far. */
  lostResponses(): Promise<number>;
  /** Ends the store, and deletes its data. */
  close(): Promise<void>;
}

/** What a test gets from `node:test`, Vitest or AVA. */
export interface TestContext {
  after?(cleanUp: () => Promise<void>): unknown;
  onTestFinished?(cleanUp: () => Promise<void>): unknown;
  teardown?(cleanUp: () => Promise<void>): unknown;
}

/** The dev store cannot be started. */
export class DevStoreError extends Error {}

/** Starts a store that ends with the test. */
export function devStore(test: TestContext, options?: DevStoreOptions): Promise<DevStore>;

/** Starts a store that runs until `close`, or until this process ends. */
export function startDevStore(options?: DevStoreOptions): Promise<DevStore>;
