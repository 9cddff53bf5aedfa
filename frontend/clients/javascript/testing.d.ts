// A throw-away store for your tests, with a clock that they can move. It needs Node.js on Linux.

import type { Store } from "./index.js";

export interface DevStoreOptions {
  /** A file of items, such as a CSV file, that the store imports at its start. */
  items?: string | URL;
  currency?: string;
  /** The rights of each token to make, such as `{ shop: "read,buy" }`. The store then requires tokens. */
  tokens?: Record<string, string>;
  /** The `host:port` of each server that webhooks may be sent to. */
  allowWebhooks?: string[];
  /** The origins of web pages that may use the store. */
  allowOrigins?: string[];
  /** The folder of the store's programs. The default is `CATALOG_STORE_BIN` if it is set, and otherwise `PATH`. */
  programs?: string;
  /** How many seconds to wait for the store to start. The default is 60. */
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
  /**
   * Moves the store's clock forward, waits for the effects (such as expired holds), and returns the new time. A number
   * is in seconds.
   */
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
  /** Returns how many responses `loseNextResponse` has dropped so far. */
  lostResponses(): Promise<number>;
  /** Ends the store, and deletes its data. */
  close(): Promise<void>;
}

/** The context object that `node:test`, Vitest or AVA passes to a test. */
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
