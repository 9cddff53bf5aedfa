//! The Admin view: its layout, and the router that maps each address to a page.

import { byId, h, setAttr, setText } from "../shared/dom.js";
import { hasShipments, loadSettings, onSettings, refreshSettings } from "../shared/settings.js";
import { onToken } from "../shared/token.js";
import { account, loadAccess, locked, may } from "./store/access.js";
import { AddressBar } from "./address-bar.js";
import { startSale } from "./counter/new-order.js";
import { closeDialog } from "./ui/dialogs.js";
import { icon } from "./ui/icons.js";
import { patch, refreshPanels } from "./store/live.js";
import { closedNotice, drawClosedNotice } from "./settings/reopening.js";
import { Problem } from "./store/requests.js";
import { guardScans } from "./scan/guard.js";
import { forgetUnusedScans } from "./scan/routing.js";
import { warningNotices } from "./store/warnings.js";
import { address, blank, button, link, toast, toasts } from "./ui/widgets.js";
import { unconfirmedNotices } from "./store/writes.js";

/** @typedef {import("./page-types.js").Page} Page */
/** @typedef {(page: Page, id: string) => import("./page-types.js").Child[]} Render */

/** @typedef {() => Promise<Render>} Screen Imports the modules of a page, and returns the function that builds it. */

/** @type {Screen} */
const reports = async () => (await import("./reports/page.js")).reportsPage;

/**
 * The sections of the admin. A user needs any one of a section's `rights` to open the section.
 * @type {{path: string, name: string, symbol: import("./ui/icons.js").Icon, rights: string[], list: Screen, detail?:
 *   Screen, isOffered?: () => boolean}[]}
 */
const SECTIONS = [
  { path: "", name: "Overview", symbol: "home", rights: ["browse"],
    list: async () => (await import("./overview/overview.js")).overviewPage },
  { path: "items", name: "Products", symbol: "tag", rights: ["browse"],
    list: async () => (await import("./items/items.js")).itemsPage,
    detail: async () => (await import("./item/item.js")).itemPage },
  { path: "count", name: "Stockroom", symbol: "checklist", rights: ["stock"],
    list: async () => (await import("./scan/page.js")).scanPage },
  { path: "orders", name: "Orders", symbol: "tray", rights: ["read", "buy"],
    list: async () => (await import("./orders/orders.js")).ordersPage,
    detail: async () => (await import("./orders/order.js")).orderPage },
  { path: "pack", name: "To ship", symbol: "parcel", rights: ["read"], isOffered: hasShipments,
    list: async () => (await import("./packing/to-ship.js")).toShipPage,
    detail: async () => (await import("./packing/to-ship.js")).packingPage },
  { path: "holds", name: "Holds", symbol: "clock", rights: ["read"],
    list: async () => (await import("./holds/holds.js")).holdsPage },
  { path: "reports", name: "Reports", symbol: "bars", rights: ["read"], list: reports, detail: reports },
  { path: "import", name: "Import", symbol: "upload", rights: ["edit", "stock"],
    list: async () => (await import("./import/import.js")).importPage },
  { path: "webhooks", name: "Webhooks", symbol: "bolt", rights: ["operate"],
    list: async () => (await import("./settings/webhooks.js")).webhooksPage },
  { path: "settings", name: "Settings", symbol: "sliders", rights: ["browse"],
    list: async () => (await import("./settings/settings.js")).settingsPage },
];
/** A second address for the overview page, because for packers the default address opens the orders to ship. */
const OVERVIEW = "overview";
const RETRY_MS = 2000;

/** How long the first page has the browser's six connections to itself, before the other pages are imported. */
const HEAD_START_MS = 1000;
const NOT_LOADED = "This page could not be loaded, because the store was upgraded or could not be reached. Reload to continue.";

const STYLES = [
  "./admin.css", "./counter/counter.css", "./scan/scan.css", "./product-form/product-form.css",
  "./packing/packing.css", "./reports/reports.css", "./import/import.css",
].map((name) => new URL(name, import.meta.url).href);
const stylesLoaded = Promise.all(
  STYLES.map((href) => new Promise((resolve) => document.head.append(h("link", { rel: "stylesheet", href, onload: resolve, onerror: resolve })))),
);

/** @type {Map<Screen, Render>} The screens that have been imported. */
const renders = new Map();

/**
 * Imports a screen, and returns whether that worked. Browsers do not retry a failed import until the page is reloaded.
 * @type {(screen: Screen) => Promise<boolean>}
 */
const load = (screen) => screen().then((render) => Boolean(renders.set(screen, render)), () => false);

/** Imports all screens, so that the tab goes on working when an upgrade has replaced their files. */
async function loadAll() {
  for (const screen of SECTIONS.flatMap(({ list, detail }) => (detail ? [list, detail] : [list]))) {
    if (!(await load(screen))) return;
  }
}

/** @param {string} place an address without `#admin/` */
function destination(place) {
  const [path, ...query] = place.split("?");
  const [first, id] = path.split("/");
  const section = SECTIONS.find((one) => one.path === (first === OVERVIEW ? "" : first));
  return { path, query: query.join("?"), id, section, screen: id ? section?.detail : section?.list };
}

/** Whether the user is a packer: the shop records shipments, and the token may change stock but not edit items. */
const isPacker = () => hasShipments() && may("read") && may("stock") && !may("edit");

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
  /** @type {string | undefined} */
  #section = "";
  #loadingAll = 0;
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
    // The page's modules arrive while the rights are read. `#route` reports a failure.
    const { screen } = destination(this.#address);
    if (screen) load(screen).catch(reportError);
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
    const { path, query, id, section, screen } = destination(this.#address);
    this.#section = section?.path;
    const render = screen && renders.get(screen);
    if (screen && !render) return void this.#routeWhenLoaded(screen, signal).catch(reportError);
    this.#loadingAll ||= window.setTimeout(() => loadAll().catch(reportError), HEAD_START_MS);
    const heading = h("h1", { id: "admin-title", dir: "auto", tabindex: -1 });
    /** @type {Page} */
    const page = {
      path,
      query: Object.fromEntries(new URLSearchParams(query)),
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

  /** @type {(screen: Screen, signal: AbortSignal) => Promise<void>} */
  async #routeWhenLoaded(screen, signal) {
    const status = h("p", { class: "card blank", role: "status" }, "Loading…");
    this.#content.replaceChildren(h("h1", {}, "Admin"), status);
    this.#drawSidebar();
    const isLoaded = await load(screen);
    if (signal.aborted) return;
    if (isLoaded) return this.#route();
    status.replaceWith(h("div", { class: "card blank" }, h("p", { role: "alert" }, NOT_LOADED), button("Reload", () => location.reload(), "primary")));
  }

  /** Keeps the elements that stay, because a screen or a setting can arrive during a click on one of them. */
  #drawSidebar() {
    const links = SECTIONS.filter(({ rights, isOffered }) => rights.some(may) && (isOffered?.() ?? true)).map(({ path, name, symbol }) => {
      const element = link(name, !path && isPacker() ? OVERVIEW : path);
      element.prepend(icon(symbol));
      setAttr(element, "data-key", address(path));
      setAttr(element, "aria-current", path === this.#section && "page");
      return element;
    });
    patch(this.#sidebar, [h("nav", { "aria-label": "Admin" }, links), account()]);
  }
}
