//! The questions behind the store's refusals of requests that could mean two things, by problem code.
//!
//! Two such refusals cannot arise here: every count has its condition, and every return names its lines.

import { count, isolated, many } from "../../shared/dom.js";
import { currency } from "../../shared/settings.js";
import { fullTitle } from "../../shared/variants.js";
import { priceField } from "../ui/fields.js";
import { decimal } from "../ui/format.js";
import { locationChoices } from "../store/locations.js";
import { get, getLatestStock } from "../store/requests.js";
import { changeRow, nameOfItem, rowOf, rowsOf } from "./rows.js";
import { trackingQuestion } from "./tracking.js";

/** @typedef {import("../store/writes.js").Request} Request */
/**
 * What replaces parts of the request. `first` is a write that must take effect before it.
 * @typedef {Partial<Request> & {first?: import("../store/writes.js").Write}} Answer
 */
/** @typedef {{title: string, text: string, choices: [label: string, value: any][]}} Wording */
/**
 * `apply` gets the value of the chosen answer, and may throw `Invalid` for one of the `fields`.
 * @typedef {Wording & {fields?: import("../ui/fields.js").Field[], apply: (value: any) => Answer}} Question
 */
/** @typedef {(facts: any, request: Request) => Promise<Question | undefined>} Asker */

/** The fields in which a row states how many units there are. */
const FIGURES = ["on_shelf", "on_hand", "quantity"];

/** @type {(request: Request, name: string) => Question["apply"]} */
const setting = ({ body }, name) => (value) => ({ body: { ...body, [name]: value } });

/** @type {(name: string, promised: number) => Wording} */
export const deliveryWording = (name, promised) => ({
  title: "Are these the promised units?",
  text: `${name} has ${many(promised, "promised unit")}. Is this delivery their arrival?`,
  choices: [["These are the promised units", true], ["They come on top", false]],
});

/**
 * The value of an answer is the number of units to leave out of `figure`.
 * @type {(name: string, figure: number, committed: number) => Wording}
 */
export const withdrawnWording = (name, figure, committed) => ({
  title: "Are some of these sold already?",
  text: `A withdrawn item had the same SKU as ${name}, and still has ${many(committed, "sold or held unit")}. `
    + `Does your figure of ${count(figure)} include ${committed === 1 ? "it" : "them"}?`,
  choices: [
    [`Yes: save ${count(Math.max(figure - committed, 0))}`, Math.min(figure, committed)],
    [`No: save ${count(figure)}`, 0],
  ],
});

/** @type {(cost: number, code?: string | null) => string} */
const amount = (cost, code) => (code ? `${decimal(cost, currency(code).decimals)} ${code}` : count(cost));

/** @type {Record<string, Asker>} */
export const QUESTIONS = {
  "cancellation-unclear": async ({ shipped }, request) => ({
    title: "Are the shipped goods back?",
    text: `This order has ${many(shipped, "shipped unit")}. Put goods back into stock only if they are here and can `
      + "be sold, and no count has included them since.",
    choices: [["They are back: put them into stock", true], ["Not back, damaged, or counted already", false]],
    apply: setting(request, "restock_shipped"),
  }),

  "return-unclear": async ({ item_number }, request) => ({
    title: "Were these units shipped?",
    text: `Some units of ${await nameOfItem(item_number)} have been shipped, and others are still to ship. `
      + "Which does this return mean?",
    choices: [["They were shipped, and have come back", false], ["They were not shipped", true]],
    apply: setting(request, "unshipped"),
  }),

  "loss-unclear": async ({ item_number, owed }, request) => ({
    title: "Missing or damaged?",
    text: `The shelf is short of ${many(owed, "sold unit")} of ${await nameOfItem(item_number)}. `
      + "What became of the units that do not go back into stock?",
    choices: [["They were not found", true], ["They are here, but damaged", false]],
    apply: setting(request, "missing"),
  }),

  "counted-since": async ({ item_number }, request) => ({
    title: "Were these units counted already?",
    text: `After these goods left, a count found more of ${await nameOfItem(item_number)} than expected. If it `
      + "included them, they are in stock already. The answer applies to all the items that you are taking back, so "
      + "after a “Yes”, count any others.",
    choices: [["Yes, or I do not know: add nothing", false], ["No: add them to the stock", true]],
    apply: setting(request, /\/orders\/[^/]+\/cancel$/.test(request.path) ? "restock_shipped" : "restock"),
  }),

  "delivery-unclear": async ({ item_number, promised }, request) => ({
    ...deliveryWording(await nameOfItem(item_number), promised),
    apply: setting(request, "arrived"),
  }),

  "count-unclear": async ({ committed }, { body }) => {
    if (body?.on_hand === undefined) return undefined;
    const { on_hand, if_on_hand, ...rest } = body;
    // The count began before the shop recorded shipments, when the units on hand were all that the shelf had.
    const ofShelf = { ...rest, on_shelf: on_hand, if_on_shelf: if_on_hand };
    return {
      title: "Did you count the sold units too?",
      text: `This item has ${many(committed, "sold unit")} to ship. Does your count of ${count(on_hand)} include them?`,
      choices: [["Yes, I counted the whole shelf", true], ["No, only the unsold units", false]],
      apply: (isWhole) => ({ body: isWhole ? ofShelf : { ...body, without_committed: true } }),
    };
  },

  "store-closed": async (_, { path }) => {
    const what = path.endsWith("/shipments") ? "shipment" : "order";
    return {
      title: `Was this ${what} lost in the restore?`,
      text: `The store is closed after a restore, and takes only what had happened before it. A new ${what} must wait `
        + "until the store is reopened, because its units may have left already.",
      choices: [[`Yes: enter the lost ${what} again`, true]],
      apply: () => ({ path: `${path}?lost=true` }),
    };
  },

  "count-needed": trackingQuestion,

  "withdrawn-committed": async ({ sku, committed }, request) => {
    const open = rowsOf(request).filter((row) => !row.without_withdrawn && FIGURES.some((name) => row[name] > 0));
    // A count names its item by number.
    const row = open.find((one) => one.sku === sku) ?? open.find((one) => !one.title);
    const figure = FIGURES.find((name) => row?.[name] > 0);
    return row && figure ? {
      ...withdrawnWording(`this one, “${sku}”`, row[figure], committed),
      apply: (sold) => changeRow(request, row, { [figure]: row[figure] - sold, without_withdrawn: true }),
    } : undefined;
  },

  "location-unclear": async ({ item_number }, request) => {
    /** @type {[{locations: import("../types.js").Location[]}, import("../types.js").Item]} */
    const [{ locations }, stock] = await Promise.all([get("/v1/locations"), getLatestStock(item_number)]);
    const stocked = stock.locations?.filter(({ on_shelf }) => on_shelf).map(({ location }) => location) ?? [];
    const selling = locations.filter(({ sells }) => sells !== "never");
    const likely = selling.filter(({ code }) => stocked.includes(code));
    return {
      title: "Where were the goods handed over?",
      text: `${await nameOfItem(item_number)} is on the shelves of several locations. Choose the one that this sale `
        + "came from. If you set “Sold from” in the form, later sales remember it.",
      choices: locationChoices(likely.length ? likely : selling).map(([code, name]) => [isolated(name), [code]]),
      apply: setting(request, "locations"),
    };
  },

  "price-needed": async ({ item_number }, request) => {
    const row = rowOf(request, item_number);
    const price = priceField(undefined, { id: "question-cost" });
    return row && {
      title: "What does it cost?",
      text: `${await nameOfItem(item_number)} has no price, so anybody could buy it for nothing. `
        + "Enter its price, or 0 if it is free.",
      fields: [price],
      choices: [["Make it active at this price", true]],
      apply: () => changeRow(request, row, { cost: price.read(), if_unchanged: { ...row.if_unchanged, cost: 0 } }),
    };
  },

  // The settings form supplies the facts: the store's refusal has no example.
  "currency-unclear": async ({ example: item, old }, request) => {
    const orders = old ? ` Earlier orders stay in ${old}.` : item ? " Earlier orders get the currency too." : "";
    const example = item
      ? ` “${fullTitle(item)}” costs ${amount(item.cost, old)} now, and would cost `
        + `${amount(item.cost, request.body?.currency)}.`
      : "";
    return {
      title: "Keep all prices as they are?",
      text: `No price is converted.${example}${orders}`,
      choices: [["Save, and convert nothing", true]],
      apply: setting(request, "keep_prices"),
    };
  },
};
