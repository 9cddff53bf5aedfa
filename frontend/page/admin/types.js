//! The documents of the HTTP API that the admin reads, and what the router gives a page.

/**
 * @typedef {object} Item
 * @property {number} item_number
 * @property {string} title
 * @property {string} topic
 * @property {number} cost
 * @property {number} quantity the available units
 * @property {number} held
 * @property {number} on_hand
 * @property {string} [sku]
 * @property {string} [barcode]
 * @property {string} [product]
 * @property {Record<string, string>} [options]
 * @property {Record<string, string>} [attributes]
 * @property {boolean} [tracked]
 * @property {boolean} [on_sale]
 * @property {number} [per_customer]
 * @property {string} [opens_at]
 */

/** @typedef {{item_number: number, title: string, quantity: number, unit_cost: number, sku?: string}} Line */
/** @typedef {{id: string, lines: Line[], total: number, time: string, state: string, customer?: string, note?: string, erased?: boolean}} Purchase */
/** @typedef {Purchase & {returned?: {item_number: number, quantity: number}[]}} Order */
/** @typedef {Purchase & {seconds_left: number, position?: number}} Hold */

/** @typedef {{item_number: number, quantity: number, on_hand_change: number, unit_cost: number, previous_unit_cost?: number}} Movement */
/** @typedef {{cursor: string, time: string, kind: string, order?: string, by?: string, reason?: string, lines: Movement[]}} Entry */

/** @typedef {Record<"sold" | "returned" | "net", {units: number, amount: number}>} Sales */
/** @typedef {Sales & {day: string}} DaySales */
/** @typedef {Sales & {item_number: number, title?: string, sku?: string}} ItemSales */

/** @typedef {{state: string, opens_at?: string, opened_at?: string, waiting: number, joined: number, served: number, sold_out: number}} WaitingList */

/** @typedef {Record<string, string | number | boolean | null | undefined>} Query Empty values are left out. */
/** @typedef {Node | string | false | null | undefined} Child */

/**
 * @typedef {object} Page
 * @property {string} path the address without `#admin/` and the query
 * @property {Record<string, string>} query
 * @property {AbortSignal} signal aborts when the user leaves the page
 * @property {(title: string) => HTMLElement} title names the page, and returns its heading
 * @property {(state: "live" | "cut") => void} onState
 * @property {() => void} onRefused called when a read is refused for lack of rights
 */

export {};
