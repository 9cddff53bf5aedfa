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
 * @property {number} [committed] this and `on_shelf` in a shop with shipments
 * @property {number} [on_shelf]
 * @property {number} [owed] sold and not there
 * @property {number} [promised] not arrived yet
 * @property {number | null} [sellable] what a stranger could buy now
 * @property {number} [set_aside] this and `locations` in a shop with locations
 * @property {LocationStock[]} [locations]
 * @property {string} [sku]
 * @property {string} [barcode]
 * @property {string} [product]
 * @property {Record<string, string>} [options]
 * @property {Record<string, string>} [attributes]
 * @property {boolean} [tracked]
 * @property {boolean} [on_sale]
 * @property {boolean} [requires_shipping]
 * @property {number} [per_customer]
 * @property {string} [opens_at]
 * @property {import("../sold.js").Part[]} [parts] of a kit, whose stock is what they allow
 */

/**
 * @typedef {object} Preview
 * @property {string} [format]
 * @property {{name: string, example: string}[]} columns
 * @property {Record<string, number>} meanings
 * @property {{line: number, detail: string}[]} errors
 * @property {number} error_count
 * @property {{condition: string, parameter: string, value: string, examples: string[], suggested: boolean}[]} choices
 * @property {Pick<Preview, "errors" | "error_count" | "choices">[]} questions
 * @property {boolean} translated
 * @property {string[]} sheets
 * @property {string[]} locations
 * @property {string} [skipped_rows]
 * @property {string[]} summary
 * @property {string[]} warnings
 * @property {string[]} notes
 * @property {string[]} image_origins
 * @property {number} added
 * @property {number} updated
 * @property {number} kept
 * @property {{line: number, action: string, title: string, detail: string}[]} rows
 * @property {{method: string, path: string, body: any, lines: number[], key?: string}[]} requests
 */

/** @typedef {{location: string, available: number, held: number, on_hand: number, committed?: number, on_shelf?: number, owed?: number, promised?: number}} LocationStock */
/** @typedef {{code: string, name: string, priority: number, sells: string, updating?: boolean}} Location */
/** @typedef {{item_number: number, quantity: number}} Units */
/** @typedef {{location: string, quantity: number}} UnitsAt */

/** @typedef {Units & {title: string, unit_cost: number, list_cost?: number, sku?: string, options?: Record<string, string>, from?: UnitsAt[], line?: string}} Line */
/** @typedef {{basket?: import("../sold.js").SoldLine[], discount?: number}} Basket */
/** @typedef {{returned_total?: number, refunded?: number}} Credits */
/** @typedef {{waiting_for?: (Units & UnitsAt)[], warnings?: Warning[]}} Alerts */
/** @typedef {{code: string, detail: string, time?: string, line?: string} & Partial<Units & UnitsAt>} Warning */
/** @typedef {{id: string, lines: Line[], total: number, currency?: string, time: string, state: string, customer?: string, note?: string, reference?: string, channel?: string, erased?: boolean} & Basket} Purchase */
/** @typedef {Purchase & Credits & Alerts & {returned?: Units[], fulfilment?: string, shipped?: Units[], without_shipping?: Units[], to_ship?: (Units & UnitsAt)[], references?: string[], shipments?: Shipment[], reported?: Report}} Order */
/**
 * @typedef {object} Report
 * @property {number} version
 * @property {ReportedLine[]} lines
 * @property {ReportedLine[]} [kept] units of earlier versions that `lines` do not account for
 * @property {boolean} unmatched
 * @property {number} [discount] with the share of unmatched lines
 * @property {string} [sold_at]
 */
/** @typedef {{id?: string, total?: number, location?: string, taken_back?: number}} ReportedTerms */
/** @typedef {{item_number?: number, sku?: string, source_id?: string, title?: string, quantity: number, unit_cost?: number, shipped: number, returned: number, unmatched: boolean} & ReportedTerms} ReportedLine */
/** @typedef {{id: number, lines: (Units & UnitsAt)[], time?: string, reference?: string, cancelled?: boolean}} Shipment */
/** @typedef {Purchase & {seconds_left: number, position?: number, by?: string}} Hold */

/** @typedef {{location: string, on_hand_change: number, quantity?: number}} ChangeAt */
/** @typedef {{committed_change?: number, owed_change?: number, promised_change?: number}} Changes */
/** @typedef {{line?: string, kit?: number, kit_quantity?: number, refunded?: number, corrected?: number}} InBasket */
/** @typedef {Units & Changes & InBasket & {on_hand_change: number, unit_cost: number, previous_unit_cost?: number, currency?: string, locations?: ChangeAt[], requires_shipping?: boolean, warning?: Warning, on_shelf?: number, previous_on_shelf?: number}} Movement */
/** @typedef {{cursor: string, time: string, kind: string, order?: string, by?: string, reason?: string, reference?: string, order_reference?: string, channel?: string, currency?: string, amount?: number, lines: Movement[]}} Entry */

/** @typedef {{refunded?: {amount: number}, corrected?: {amount: number}}} SalesWithoutUnits */
/** @typedef {Record<"sold" | "returned" | "net", {units: number, amount: number}> & SalesWithoutUnits} Sales */
/** @typedef {Sales & {day: string}} DaySales */
/** @typedef {Sales & {item_number: number, title?: string, sku?: string}} ItemSales */

/** @typedef {{state: string, opens_at?: string, opened_at?: string, waiting: number, joined: number, served: number, sold_out: number}} WaitingList */

/** @typedef {Record<string, string | string[] | number | boolean | null | undefined>} Query Empty values are left out, and a list repeats its parameter. */
/** @typedef {Node | string | false | null | undefined} Child */

/**
 * @typedef {object} Page
 * @property {string} path the address without `#admin/` and the query
 * @property {Record<string, string>} query
 * @property {AbortSignal} signal aborts when the user leaves the page
 * @property {import("./address-bar.js").AddressBar} addressBar
 * @property {(title: string) => HTMLElement} title names the page, and returns its heading
 * @property {(state: "live" | "cut") => void} onState
 * @property {() => void} onRefused called when a read is refused for lack of rights
 */

export {};
