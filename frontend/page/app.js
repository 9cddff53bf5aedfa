//! The main module: shows one of the views, and keeps one stream open for it.

import { Basket } from "./shop/basket.js";
import { Book } from "./shop/book.js";
import { Books } from "./shop/books.js";
import { Catalogue } from "./shop/catalogue.js";
import { Cluster } from "./cluster/cluster.js";
import { byId, clock, setAttr, setText } from "./shared/dom.js";
import { Health } from "./shared/health.js";
import { Orders } from "./shop/orders.js";
import { isClosed, isExample, onSettings, shopName } from "./shared/settings.js";

const VIEWS = ["shop", "basket", "orders", "admin", "cluster"];
const TITLES = { shop: "", basket: "Basket · ", orders: "Orders · ", admin: "Admin · ", cluster: "Cluster · " };
const CLOSED = "The shop is closed for the moment, so nothing can be bought. Your basket is kept.";
const STATES = { connecting: "Connecting", live: "Live", cut: "Cut off: reconnecting", resting: "Resting" };

/** Shows the state of the stream. A cut shorter than this is not shown. */
const CUT_AFTER_MS = 400;
let saying = 0;
let stream = "connecting";
function showState(state) {
  clearTimeout(saying);
  const show = () => {
    stream = state;
    drawState();
  };
  if (state === "cut") saying = setTimeout(show, CUT_AFTER_MS);
  else show();
}

/** Without a leader nothing changes, so the page says from when its data is, although the stream is live. */
function drawState() {
  const isOld = stream === "live" && health.since !== null;
  const state = isOld ? "old" : stream;
  setText(byId("stream"), isOld ? `As of ${clock.format(health.since)}` : STATES[stream]);
  setAttr(byId("stream"), "data-state", state);
  setAttr(document.body, "data-stream", state);
}

const health = new Health(() => {
  if (health.isLeaderless) basket.pauseHold();
  drawHalt();
  drawState();
});

/** Shows why nothing can be bought, and how old the data is, if there is any. */
function drawHalt() {
  const outage = areaOf(view) !== "shop" || catalogue.items.size > 0 ? health.text : health.halt;
  // The Admin view has a notice of its own, and the Cluster view does not follow the settings.
  setText(byId("halt"), outage || (isClosed() && areaOf(view) === "shop" ? CLOSED : ""));
}

const catalogue = new Catalogue();
const orders = new Orders(catalogue);
const basket = new Basket(catalogue);
const book = new Book(catalogue, basket);
const books = new Books(catalogue, basket);
const cluster = new Cluster(byId("cluster-body"));
catalogue.onLost = () => openShop().catch(reportError);
health.watch(true);

/** Retries until it succeeds, because the page may be open before the store is. */
async function openShop() {
  orders.open();
  await untilDone(() => catalogue.open(showState), (error) => {
    showState("cut");
    setText(byId("found"), `The catalogue cannot be shown yet: ${error.message}. Trying again.`);
  });
}

async function untilDone(work, onFailure) {
  for (let pause = 250; areaOf(view) === "shop"; pause = Math.min(pause * 2, 3000)) {
    try {
      return await work();
    } catch (error) {
      onFailure(error);
      await new Promise((resolve) => setTimeout(resolve, pause));
    }
  }
}

let view = null;
/** The basket and the orders are parts of the shop. */
const areaOf = (name) => (name === "basket" || name === "orders" ? "shop" : name);

let admin = null;
let adminTitle = "";

/** Customers never download the admin's modules. */
async function openAdmin() {
  const { Admin } = await import("./admin/main.js").catch((cause) => {
    throw new Error("the Admin view could not be loaded, because the store was upgraded or could not be reached", { cause });
  });
  admin ??= new Admin(byId("admin-view"), showState, (title) => {
    adminTitle = `${title} · `;
    drawName();
  });
  if (view === "admin") admin.open();
}

function drawName() {
  document.title = (view === "admin" ? adminTitle : "") + TITLES[view] + shopName();
  setText(document.querySelector(".brand span"), shopName());
  const icon = new URL(isExample() ? "./icon.svg" : "./bag.svg", import.meta.url).pathname;
  setAttr(document.querySelector(".brand img"), "src", icon);
  setAttr(document.querySelector("link[rel=icon]"), "href", icon);
}

function route() {
  const [asked] = location.hash.slice(1).split(/[/?]/);
  // Other anchors, such as the link to the content, do not change the view.
  if (asked && !VIEWS.includes(asked) && view) return;
  const next = VIEWS.includes(asked) ? asked : "shop";
  const previousArea = areaOf(view);
  // Opening or closing a product keeps the place in the list.
  const keepsPlace = view === null || (view === "shop" && next === "shop");
  view = next;
  setAttr(document.body, "data-view", view);
  drawName();
  for (const link of document.querySelectorAll("[data-to]")) {
    setAttr(link, "aria-current", link.dataset.to === view ? "page" : false);
  }
  const area = areaOf(view);
  for (const name of ["shop", "admin", "cluster"]) byId(`${name}-view`).hidden = name !== area;
  if (area !== previousArea) {
    showState("connecting");
    // One stream at a time, because a browser has six connections for all of its windows.
    catalogue.close();
    orders.close();
    cluster.close();
    admin?.close();
    if (area === "cluster") cluster.open(showState);
    if (area === "shop") openShop().catch(reportError);
  }
  if (area === "admin") openAdmin().catch(reportError);
  drawHalt();
  if (area === "shop") books.refresh();
  const product = /^#shop\/items\/([1-9]\d{0,15})$/.exec(location.hash);
  book.show(product && Number(product[1]));
  if (!keepsPlace) {
    scrollTo({ top: 0 });
    if (view === "basket" || view === "orders") byId(`${view}-title`).focus({ preventScroll: true });
  }
}

onSettings(drawName);
onSettings(drawHalt);
byId("technical").addEventListener("change", ({ target }) => setAttr(document.body, "data-technical", target.checked));
addEventListener("hashchange", route);
addEventListener("keydown", (event) => {
  // A key that is held down would click again, on whichever button has the focus next.
  if (event.repeat && event.key === "Enter" && event.target.matches(".side button")) event.preventDefault();
  const isTyping = event.target instanceof HTMLInputElement || event.target instanceof HTMLTextAreaElement;
  if (event.key !== "/" || isTyping || event.ctrlKey || event.metaKey || event.altKey || view === "cluster") return;
  event.preventDefault();
  if (view === "admin") return byId("admin-search")?.focus();
  location.hash = "shop";
  byId("search").focus();
});
route();
