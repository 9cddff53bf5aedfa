//! Types that the admin's modules share, other than the API's documents, which are generated into `types.js`.

/**
 * The fields that an order and a hold have in common.
 * @typedef {Pick<import("./types.js").Order, keyof import("./types.js").Order & keyof import("./types.js").Hold>
 *   & {erased?: boolean}} Purchase
 */

/** @typedef {Pick<import("./types.js").Order, "waiting_for" | "warnings">} Alerts */
/** @typedef {import("./types.js").SalesRow & {item_number: number}} ItemSales */

/**
 * The parameters of a URL's query. Empty values are left out, and an array repeats its parameter.
 * @typedef {Record<string, string | string[] | number | boolean | null | undefined>} Query
 */

/** @typedef {Node | string | false | null | undefined} Child */

/**
 * What the router passes to the function that builds a page of the admin.
 * @typedef {object} Page
 * @property {string} path the address without `#admin/` and the query
 * @property {Record<string, string>} query
 * @property {AbortSignal} signal aborts when the user leaves the page
 * @property {import("./address-bar.js").AddressBar} addressBar
 * @property {(title: string) => HTMLElement} title sets the page's title, and returns its heading element
 * @property {(state: "live" | "cut") => void} onState reports whether live updates are arriving or are interrupted
 * @property {() => void} onRefused called when a read is refused for lack of rights
 */

export {};
