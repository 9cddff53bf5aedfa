//! The packing screen, where a packer ships one order after another with a scanner or the keyboard. Scans and key
//! presses are queued and handled in order, so none is lost while the store is slow. Each queued input records the form
//! that was on the screen at the time, and can ship only that form. Scanning a shipping label ships the order only if
//! the order's number was scanned before, or if Enter is pressed afterwards.

import { count, h, many, setAttr, setText } from "../../shared/dom.js";
import { fullTitle } from "../../shared/variants.js";
import { Invalid, invalid } from "../ui/fields.js";
import { isolateQuoted } from "../ui/format.js";
import { choiceName } from "../ui/item-details.js";
import { Panel } from "../store/live.js";
import { loadLocations } from "../store/locations.js";
import { orderName, unitsIn } from "../orders/purchases.js";
import { Problem, get, unlessMissing } from "../store/requests.js";
import { takeScans } from "../scan/routing.js";
import { shipmentWrite } from "../orders/shipping.js";
import { actions, address, button, link, titleBar, toast } from "../ui/widgets.js";
import { Unconfirmed, send } from "../store/writes.js";
import { ParcelForm } from "./parcel-form.js";
import { dueAt, packingState, sourcesOf } from "./parcels.js";
import { describeScope, itemsOf, oldestToPack, scopeOf, skipsWaiting } from "./queue.js";
import { ScanField } from "./scan-field.js";
import { identify } from "./scans.js";
import { slip } from "./slips.js";

/** @typedef {import("../types.js").Order} Order */
/** @typedef {import("../page-types.js").Child} Child */
/** @typedef {import("./parcels.js").Parcel} Parcel */
/**
 * The form and its parcel at the moment when the packer scanned a code or pressed a key.
 * @typedef {{form: ParcelForm | null, parcel: Parcel | Invalid}} Screen
 */

const WATCH_INTERVAL_MS = 4000;
const HINT = "Scan the label, then press Enter. If you scan the packing slip first, the label alone ships the order. To check the parcel, scan each unit before the label.";

export class Station {
  /** @type {ParcelForm | null} */
  #form = null;
  /** @type {import("../types.js").Location[]} */
  #locations = [];
  /** The tracking number that the next shipment gets. */
  #label = "";
  /**
   * Whether the last scanned code was not accepted as a shipping label. If so, the Enter that follows must not ship.
   */
  #wasRefused = false;
  /**
   * The ids of the orders that were skipped or partly shipped, which "next" leaves out.
   * @type {Set<string>}
   */
  #passed = new Set();
  #shipped = 0;
  #steps = Promise.resolve();
  #waiting = 0;

  #message = h("p", { class: "verdict", role: "status" });
  #answers = h("div", { class: "actions", role: "group", "aria-label": "Answers", hidden: true });
  #contents = h("div", { class: "stack" }, h("p", { class: "card blank" }, "Loading…"));
  #details = h("div", { class: "stack" });
  #paper = h("div", { class: "papers print-only" });
  #caption = h("label", { for: "field-reference" }, "Tracking number");
  #hint = h("p", { id: "field-reference-note", class: "hint" }, HINT);
  #shipButton = button("Ship and next", () => this.#press(), "primary");
  #printButton = button("Print slip", () => this.#print());
  #skipButton = button("Skip", () => this.#skip());
  #element = h("div", { class: "station columns" });
  #field;
  #watcher;

  /**
   * @param {import("../page-types.js").Page} page
   * @param {string} id an order's id, or "next" for the oldest order to pack
   */
  constructor(page, id) {
    this.page = page;
    this.scope = scopeOf(page.query);
    this.#field = new ScanField(page.signal, (code) => this.#scan(code), () => this.#enter());
    takeScans(this.#element, (code) => this.#field.scan(code));
    this.#watcher = new Panel(page, () => this.#watch(), WATCH_INTERVAL_MS);
    // Messages go below the buttons, so that a new message never moves a button under the mouse pointer.
    this.#element.append(
      h("div", { class: "stack" }, h("div", { class: "aside" }, this.#watcher.element), this.#contents),
      h("div", { class: "stack" },
        h("div", { class: "card" }, h("div", { class: "field" }, this.#caption, this.#field.input, this.#hint),
          actions(this.#shipButton, this.#printButton, this.#skipButton), this.#message, this.#answers),
        this.#details));
    /** @type {Child[]} */
    this.content = [titleBar(page.title("Pack orders"), link("Back to the list", "pack", this.scope)), this.#element, this.#paper];
    addEventListener("beforeprint", () => this.#drawSlip(), { signal: page.signal });
    // Focus the scan field in a microtask, because the router first focuses the page's heading.
    queueMicrotask(() => this.#field.focus());
    this.#inTurn(async () => {
      this.#locations = await loadLocations(true, page.signal);
      if (id !== "next") return this.#open(await this.#read(id));
      if (!page.query.number) return this.#next();
      this.#show(null, h("p", { class: "card blank" }, "Scan or type an order’s number, or go on to the oldest order."));
      return this.#take(page.query.number, this.#screen());
    });
  }

  /** @param {() => Promise<unknown>} step */
  #inTurn(step) {
    this.#waiting += 1;
    setAttr(this.#element, "aria-busy", "true");
    this.#steps = this.#steps.then(() => this.page.signal.aborted || step()).catch((error) => {
      if (this.page.signal.aborted) return;
      if (!(error instanceof Invalid || error instanceof Problem || error instanceof Unconfirmed)) return reportError(error);
      this.#say(error.message, "bad");
      if (!this.#form) this.#show(null, h("p", { class: "card blank" }, "No order is open."));
    }).then(() => {
      this.#waiting -= 1;
      if (this.#waiting > 0) return;
      setAttr(this.#element, "aria-busy", false);
      this.#field.show(this.#label);
    });
  }

  /** @type {(text: string, tone?: string) => void} */
  #say(text, tone = "info") {
    setText(this.#message, isolateQuoted(text));
    setAttr(this.#message, "data-tone", tone);
    this.#answers.hidden = true;
    if (tone === "bad") this.#message.scrollIntoView({ block: "nearest" });
  }

  /**
   * Shows a question with a button for each answer. Scans and Enter never answer the question, because the packer may
   * not have looked at the screen. Any other action dismisses the question.
   * @type {(text: string, answers: [label: string, act: () => unknown][]) => void}
   */
  #ask(text, answers) {
    this.#say(text, "warn");
    // Hide the previous order's "Shipped" toast, which could be mistaken for this order's.
    toast("");
    const buttons = answers.map(([label, act]) => {
      const element = button(label, () => {
        this.#field.focus();
        this.#inTurn(async () => element.isConnected && !this.#answers.hidden && act());
      });
      return element;
    });
    this.#answers.replaceChildren(...buttons);
    this.#answers.hidden = false;
    this.#answers.scrollIntoView({ block: "nearest" });
  }

  /** @returns {Screen} */
  #screen() {
    try {
      return { form: this.#form, parcel: this.#form?.read() ?? invalid("No order is open.") };
    } catch (error) {
      if (!(error instanceof Invalid)) throw error;
      return { form: this.#form, parcel: error };
    }
  }

  /**
   * Reads an order linearizably, because another packer may just have shipped it through another front end.
   * @type {(id: string) => Promise<Order>}
   */
  async #read(id) {
    const order = await get(`/v1/orders/${encodeURIComponent(id)}`, { read: "linearizable" }, this.page.signal).catch(unlessMissing);
    return order ?? invalid("There is no order with this id. Check the id, or choose another order.");
  }

  /** @type {(order: Order, location?: string) => Promise<ParcelForm>} */
  async #open(order, location = this.scope.location) {
    const items = await itemsOf([order], this.page.signal);
    const onChoose = (/** @type {string} */ code) => this.#inTurn(async () => {
      if (this.#form === form) (await this.#open(order, code)).isInHand = form.isInHand;
    });
    /** @type {ParcelForm} */
    const form = new ParcelForm(order, location || undefined, { items, locations: this.#locations, tracking: this.#field.input, onChoose });
    this.#show(form, form.contents);
    return form;
  }

  /** @type {(form: ParcelForm | null, contents: HTMLElement) => void} */
  #show(form, contents) {
    if (this.page.signal.aborted) return;
    this.#form = form;
    this.#answers.hidden = true;
    this.#contents.replaceChildren(contents);
    this.#details.replaceChildren(form?.details ?? "");
    this.page.title(form ? `Pack order ${orderName(form.order)}` : "Pack orders");
    this.page.addressBar.replace(address(`pack/${form?.order.id ?? "next"}`, this.scope));
    for (const element of [this.#shipButton, this.#printButton, this.#hint]) element.hidden = !form?.hasUnits;
    setText(this.#caption, form?.hasUnits ? "Tracking number" : "Order number");
    setText(this.#skipButton, form?.hasUnits ? "Skip" : "Next order");
    this.#field.focus();
    scrollTo({ top: 0 });
    this.#watcher.refresh();
  }

  async #next() {
    const { orders } = await oldestToPack(this.scope, this.#passed.size + 1, this.page.signal);
    const order = orders.find(({ id }) => !this.#passed.has(id));
    if (order) return void (await this.#open(order));
    const where = describeScope(this.scope, this.#locations);
    const hasWaiting = await skipsWaiting(this.scope, this.page.signal);
    const waiting = link("View waiting orders", "pack", { ...this.scope, ready: "false" });
    const none = `No more orders ${hasWaiting ? "are ready" : "to ship"}${where}`;
    this.#show(null, h("div", { class: "card blank" },
      h("h2", {}, orders.length ? "That was the last order" : none),
      this.#shipped > 0 && h("p", {}, `You shipped ${many(this.#shipped, "parcel")}.`),
      orders.length > 0 && h("p", {}, `Still to ship${where}, because you skipped them or shipped a part: ${orders.map(orderName).join(", ")}.`),
      hasWaiting && h("p", {}, "Orders that wait for stock were left out. ", waiting)));
    // Forget the skipped orders, so that "Next order" starts again with the oldest.
    this.#passed.clear();
  }

  #skip() {
    const form = this.#form;
    this.#field.endCode();
    this.#inTurn(async () => {
      if (form !== this.#form) return;
      if (form) this.#passed.add(form.order.id);
      this.#label = "";
      await this.#next();
      this.#say(form?.hasUnits ? `Skipped order ${orderName(form.order)}.` : "");
    });
  }

  /** @param {string} code */
  #scan(code) {
    const screen = this.#screen();
    this.#inTurn(() => this.#take(code, screen));
  }

  /** @type {(code: string, screen: Screen) => Promise<void>} */
  async #take(code, screen) {
    this.#wasRefused = Boolean(code);
    if (!code) {
      this.#label = "";
      return this.#say("");
    }
    const { orders, items, labelled, isProductNumber } = await identify(code, this.page.signal).catch((error) => {
      // The code may have been another order's packing slip, so the next label must not ship the open order.
      if (this.#form) this.#form.isInHand = false;
      throw error instanceof Problem ? new Invalid(`${error.message} Scan “${code}” again.`) : error;
    });
    if (orders.length) return this.#takeUp(orders, code);
    if (labelled.length) invalid(`The tracking number “${code}” is already on order ${orderName(labelled[0])}, so it was not used again.`);
    const form = this.#form;
    if (!form?.hasUnits) invalid(`No order has the number “${code}”.`);
    if (items.length > 1 && items.some((item) => form.ticks.includes(item))) {
      const answers = items.map((item) => /** @type {[string, () => void]} */ ([choiceName(item, items), () => this.#tick(form, item)]));
      return this.#ask(`${count(items.length)} items have the code “${code}”. Which is this?`, answers);
    }
    if (items.length) return this.#tick(form, items[0]);
    // A product's QR code can be any link, and a tracking number hardly ever is one.
    if (!isProductNumber && !code.includes("://")) return this.#takeLabel(form, code, screen);
    return this.#ask(`“${code}” looks like a product’s barcode, but no item has it. Nothing was shipped.`, [
      ["It is a product", () => this.#say("Check that it belongs in this parcel. It is not ticked off.")],
      ["It is the tracking number", () => this.#takeLabel(form, code, this.#screen())],
    ]);
  }

  /** @type {(form: ParcelForm, item: import("../types.js").Item) => void} */
  #tick(form, item) {
    const entered = form.entered();
    form.ticks.add(item, entered);
    form.drawTicks();
    const scanned = unitsIn(form.ticks.units);
    const all = unitsIn(entered);
    const state = form.ticks.difference(entered) ? `${count(scanned)} of ${many(all, "unit")} scanned.` : "The parcel is complete.";
    this.#say(`“${fullTitle(item)}” belongs in this parcel. ${state}`, "good");
  }

  /** @type {(form: ParcelForm, code: string, screen: Screen) => Promise<void>} */
  async #takeLabel(form, code, screen) {
    this.#label = code;
    this.#wasRefused = false;
    if (form.isInHand && form === screen.form) return this.#ship(screen);
    return this.#say(`Press Enter to ship order ${orderName(form.order)} with the tracking number “${code}”.`);
  }

  /**
   * Opens the order whose number was scanned.
   * @type {(orders: Order[], code: string) => Promise<void>}
   */
  async #takeUp(orders, code) {
    // The packer now holds another order's slip. Even if opening that order fails, its label must not ship the open
    // order.
    if (this.#form) this.#form.isInHand = false;
    const open = orders.filter((order) => sourcesOf(order, this.scope.location).length > 0);
    if (open.length > 1) invalid(`${many(open.length, "order")} to ship have the number “${code}”. Choose yours from the list.`);
    const [order] = open;
    if (!order) {
      const reason = orders[0].state === "cancelled" ? "is cancelled" : `has nothing left to ship${describeScope({ location: this.scope.location }, this.#locations)}`;
      invalid(`Order ${orderName(orders[0])} ${reason}.`);
    }
    const isShown = order.id === this.#form?.order.id;
    if (!isShown) this.#label = "";
    const form = isShown && this.#form && packingState(order) === packingState(this.#form.order) ? this.#form : await this.#open(order);
    form.isInHand = true;
    this.#say(`Pack order ${orderName(order)}, then scan its label to ship it.`);
  }

  #press() {
    const screen = this.#screen();
    const isForCode = this.#field.endCode();
    this.#inTurn(async () => (isForCode && this.#wasRefused) || this.#ship(screen));
  }

  #enter() {
    const screen = this.#screen();
    const isEarly = this.#waiting > 0;
    this.#inTurn(async () => {
      if (screen.form !== this.#form || !screen.form?.hasUnits || (isEarly && this.#wasRefused)) return;
      if (this.#label) await this.#ship(screen);
      else this.#say("Scan the label first. To ship without a tracking number, choose “Ship and next”.");
    });
  }

  /** @type {(screen: Screen) => Promise<void>} */
  async #ship({ form, parcel }) {
    if (!form || form !== this.#form) return;
    if (parcel instanceof Invalid) throw parcel;
    const difference = form.ticks.difference(parcel.lines);
    if (!difference) return this.#send(form, parcel);
    const startOver = () => {
      form.ticks.clear();
      form.drawTicks();
      this.#say("No unit is ticked off now.");
    };
    return this.#ask(`Not shipped. ${difference}`, [
      ["Ship what was scanned", () => this.#send(form, { ...parcel, lines: form.ticks.units })],
      ["Ship as entered", () => this.#send(form, form.read())],
      ["Scan all again", startOver],
    ]);
  }

  /** @type {(form: ParcelForm, parcel: Parcel) => Promise<void>} */
  async #send(form, { order, location, lines }) {
    this.#say(`Shipping order ${orderName(order)}…`);
    // Check for changes first: the store's own check detects only other shipments.
    await this.#refuseIfChanged(form);
    const write = shipmentWrite(order, { lines, reference: this.#label || undefined }, this.#locations.length ? location : undefined);
    /** @type {Order} */
    const answer = await send(write).catch(async (error) => {
      if (error instanceof Unconfirmed) form.isUnconfirmed = true;
      else if (error instanceof Problem && ["not-bought", "shipments-changed"].includes(error.code)) await this.#refuseIfChanged(form);
      throw error;
    });
    this.#label = "";
    this.#shipped += 1;
    if (sourcesOf(answer, this.scope.location).length) this.#passed.add(order.id);
    this.#show(null, h("p", { class: "card blank" }, "Looking for the next order…"));
    if (unitsIn(dueAt(answer, location)) !== unitsIn(dueAt(order, location)) - unitsIn(lines)) {
      // Read the order again, because a write's response does not include the units that the order waits for.
      await this.#open(await this.#read(order.id).catch(() => answer), location);
      invalid(`${write.done} Somebody else changed it at the same moment, so check its shipments under “View order” before the parcel leaves.`);
    }
    this.#say(write.done, "good");
    await this.#next().catch((error) => {
      throw error instanceof Problem ? new Invalid(`${write.done} The next order could not be read. ${error.message}`) : error;
    });
  }

  /** @param {ParcelForm} form */
  async #refuseIfChanged(form) {
    const order = await this.#read(form.order.id);
    if (packingState(order) === packingState(form.order)) return;
    this.#label = "";
    await this.#open(order, form.location);
    const change = order.state === "cancelled" ? "was cancelled" : "was shipped or changed";
    invalid(form.isUnconfirmed
      ? `Order ${orderName(order)} ${change}, perhaps by your attempt that was not confirmed. It was not shipped again. This is what is left of it.`
      : `Not shipped: order ${orderName(order)} ${change} by somebody else after you opened it. This is what is left of it.`);
  }

  /**
   * Returns a warning if somebody else has changed the open order, so that the packer does not fill a box in vain.
   * @returns {Promise<Child[]>}
   */
  async #watch() {
    const form = this.#form;
    if (!form || this.#waiting > 0) return [];
    const order = await get(`/v1/orders/${form.order.id}`, {}, this.page.signal).catch(unlessMissing);
    if (form !== this.#form || this.#waiting > 0 || (order && packingState(order) === packingState(form.order))) return [];
    const reopen = () => this.#inTurn(async () => form === this.#form && this.#open(await this.#read(form.order.id), form.location));
    return [h("div", { class: "notice", role: "alert", "data-key": `${form.order.id} ${packingState(form.order)}` },
      h("p", {}, `Order ${orderName(form.order)} was shipped, changed or cancelled after you opened it.`), button("Show what is left", reopen))];
  }

  /**
   * Draws the packing slip with the units as currently entered. Returns the parcel, or the error in the form.
   * @returns {Parcel | Invalid}
   */
  #drawSlip() {
    const { parcel } = this.#screen();
    this.#paper.replaceChildren(parcel instanceof Invalid ? "" : slip(parcel, this.#locations));
    return parcel;
  }

  #print() {
    const parcel = this.#drawSlip();
    this.#field.focus();
    if (parcel instanceof Invalid) this.#say(parcel.message, "bad");
    else window.print();
  }
}
