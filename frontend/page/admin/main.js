//! The Admin view: its layout, and the router that maps each address to a page.

import { byId, h, setAttr, setText } from "../shared/dom.js";
import { hasShipments, loadSettings, onSettings, refreshSettings } from "../shared/settings.js";
import { onToken } from "../shared/token.js";
import { account, loadAccess, locked, may } from "./store/access.js";
import { AddressBar } from "./address-bar.js";
import { startSale } from "./counter/new-order.js";
import { closeDialog } from "./ui/dialogs.js";
import { holdsPage } from "./holds/holds.js";
import { icon } from "./ui/icons.js";
import { importPage } from "./import/import.js";
import { itemPage } from "./item/item.js";
import { itemsPage } from "./items/items.js";
import { refreshPanels } from "./store/live.js";
import { orderPage } from "./orders/order.js";
import { ordersPage } from "./orders/orders.js";
import { overviewPage } from "./overview/overview.js";
import { isPacker, packingPage, toShipPage } from "./packing/to-ship.js";
import { closedNotice, drawClosedNotice } from "./settings/reopening.js";
import { reportsPage } from "./reports/page.js";
import { Problem } from "./store/requests.js";
import { guardScans } from "./scan/guard.js";
import { scanPage } from "./scan/page.js";
import { forgetUnusedScans } from "./scan/routing.js";
import { settingsPage } from "./settings/settings.js";
import { warningNotices } from "./store/warnings.js";
import { webhooksPage } from "./settings/webhooks.js";
import { address, blank, link, toast, toasts } from "./ui/widgets.js";
import { unconfirmedNotices } from "./store/writes.js";

/** @typedef {import("./page-types.js").Page} Page */
/** @typedef {(page: Page, id: string) => import("./page-types.js").Child[]} Render */

/**
 * The sections of the admin. A user needs any one of a section's `rights` to open the section.
 * @type {{path: string, name: string, symbol: import("./ui/icons.js").Icon, rights: string[], list: Render, detail?:
 *   Render, isOffered?: () => boolean}[]}
 */
const SECTIONS = [
  { path: "", name: "Overview", symbol: "home", rights: ["browse"], list: overviewPage },
  { path: "items", name: "Products", symbol: "tag", rights: ["browse"], list: itemsPage, detail: itemPage },
  { path: "count", name: "Stockroom", symbol: "checklist", rights: ["stock"], list: scanPage },
  { path: "orders", name: "Orders", symbol: "tray", rights: ["read", "buy"], list: ordersPage, detail: orderPage },
  { path: "pack", name: "To ship", symbol: "parcel", rights: ["read"], list: toShipPage, detail: packingPage, isOffered: hasShipments },
  { path: "holds", name: "Holds", symbol: "clock", rights: ["read"], list: holdsPage },
  { path: "reports", name: "Reports", symbol: "bars", rights: ["read"], list: reportsPage, detail: reportsPage },
  { path: "import", name: "Import", symbol: "upload", rights: ["edit", "stock"], list: importPage },
  { path: "webhooks", name: "Webhooks", symbol: "bolt", rights: ["operate"], list: webhooksPage },
  { path: "settings", name: "Settings", symbol: "sliders", rights: ["browse"], list: settingsPage },
];
/** A second address for the overview page, because for packers the default address opens the orders to ship. */
const OVERVIEW = "overview";
const RETRY_MS = 2000;

const STYLES = [
  "/page/admin/admin.css", "/page/admin/counter/counter.css", "/page/admin/scan/scan.css", "/page/admin/product-form/product-form.css",
  "/page/admin/packing/packing.css", "/page/admin/reports/reports.css", "/page/admin/import/import.css",
];
const stylesLoaded = Promise.all(
  STYLES.map((href) => new Promise((resolve) => document.head.append(h("link", { rel: "stylesheet", href, onload: resolve, onerror: resolve })))),
);

/**
 * Redirects typing outside of input fields to the search box.
 * @param {KeyboardEvent} event
 */
function typeToSearch({ key, ctrlKey, metaKey, altKey, target }) {
  const isInField = target instanceof Element && target.closest("input, select, textarea, dialog");
  if (!/^[^\s/]$/u.test(key) || ctrlKey || metaKey || altKey || isInField) return;
  const search = /** @type {HTMLInputElement | null} */ (byId("admin-search"));
  search?.focus();
  search?.select();
}

export class Admin {
  #sidebar = h("div", { class: "sidebar" });
  #content = h("div", { class: "stack" });
  #visit = new AbortController();
  #address = "";
  #section = "";
  #hasAccess = false;

  /**
   * @param {HTMLElement} root
   * @param {(state: string) => void} onState
   * @param {(title: string) => void} onTitle
   */
  constructor(root, onState, onTitle) {
    this.onState = onState;
    this.onTitle = onTitle;
    root.className = "admin";
    root.append(this.#sidebar, h("div", {}, closedNotice, unconfirmedNotices, warningNotices, this.#content), toasts);
    onToken(() => this.#restart());
    onSettings(() => {
      refreshPanels();
      drawClosedNotice();
      if (this.#hasAccess) this.#drawSidebar();
    });
    guardScans();
    addEventListener("keydown", typeToSearch);
    addEventListener("keydown", startSale);
  }

  /** Shows the page of the current address. */
  open() {
    closeDialog();
    if (this.#hasAccess) this.#route();
    else this.#connect().catch(reportError);
  }

  close() {
    closeDialog();
    forgetUnusedScans();
    this.#visit.abort();
    this.#hasAccess = false;
    this.#content.replaceChildren();
  }

  /** Reloads the rights and the current page. An open form is kept, so that no input is lost when a token expires. */
  #restart() {
    if (!this.#visit.signal.aborted) this.#connect().catch(reportError);
  }

  #newVisit() {
    this.#visit.abort();
    this.#visit = new AbortController();
    // The "skip to content" link changes the URL's hash without leaving the page.
    if (location.hash.startsWith("#admin")) this.#address = location.hash.replace(/^#admin\/?/, "");
    return this.#visit.signal;
  }

  /** Reads the rights and the currency, which every page depends on. */
  async #connect() {
    const signal = this.#newVisit();
    const status = h("p", { class: "card blank", role: "status" }, "Loading…");
    this.#hasAccess = false;
    await stylesLoaded;
    toast("");
    this.#sidebar.replaceChildren();
    this.#content.replaceChildren(h("h1", {}, "Admin"), status);
    while (!signal.aborted) {
      try {
        await loadAccess(signal);
        if (may("browse")) await loadSettings();
        break;
      } catch (error) {
        if (signal.aborted) return;
        const problem = error instanceof Problem ? error : new Problem(null);
        setText(status, `${problem.message}${problem.isTransient ? " Trying again." : ""}`);
        this.onState(problem.isTransient ? "cut" : "live");
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }
    if (signal.aborted) return;
    this.#hasAccess = true;
    drawClosedNotice();
    this.onState("live");
    this.#route();
  }

  #route() {
    if (/^#admin\/?$/.test(location.hash) && isPacker()) history.replaceState(null, "", address("pack"));
    const signal = this.#newVisit();
    const [path, ...query] = this.#address.split("?");
    const [first, id] = path.split("/");
    this.#section = first === OVERVIEW ? "" : first;
    const section = SECTIONS.find((one) => one.path === this.#section);
    const render = id ? section?.detail : section?.list;
    const heading = h("h1", { id: "admin-title", dir: "auto", tabindex: -1 });
    /** @type {Page} */
    const page = {
      path,
      query: Object.fromEntries(new URLSearchParams(query.join("?"))),
      signal,
      addressBar: new AddressBar(signal),
      title: (title) => {
        setText(heading, title);
        this.onTitle(title);
        return heading;
      },
      onState: (state) => {
        this.onState(state);
        if (may("browse")) refreshSettings();
      },
      onRefused: () => setTimeout(() => signal.aborted || this.#restart(), RETRY_MS / 2),
    };
    let content;
    if (!section || !render) content = [page.title("Page not found"), blank("The admin has no page at this address.")];
    else if (section.rights.some(may)) content = render(page, id);
    else content = [page.title(section.name), locked(section.rights[0], "this page")];
    this.#content.replaceChildren(...content.filter(Boolean));
    this.#drawSidebar();
    heading.focus({ preventScroll: true });
  }

  #drawSidebar() {
    const links = SECTIONS.filter(({ rights, isOffered }) => rights.some(may) && (isOffered?.() ?? true)).map(({ path, name, symbol }) => {
      const element = link(name, !path && isPacker() ? OVERVIEW : path);
      element.prepend(icon(symbol));
      setAttr(element, "aria-current", path === this.#section && "page");
      return element;
    });
    this.#sidebar.replaceChildren(h("nav", { "aria-label": "Admin" }, links), account());
  }
}
