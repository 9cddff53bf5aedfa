//! The cluster as this front end sees it: a picture of the servers, charts, and a timeline. One stream updates all of them.

import { Chart, SPAN_MS, niceAbove } from "./charts.js";
import { brief, clock, count, eachFrame, h, s, setAttr, setText, time } from "../shared/dom.js";
import { haltOf } from "../shared/health.js";
import { Replica } from "./replica.js";
import { follow } from "../shared/stream.js";
import { Timeline } from "./timeline.js";

const RATE_OVER_MS = 5000;
/** The front end asks each replica four times a second. So their answers may be this far apart. */
const ASKED_WITHIN_S = 0.6;

/** Whether the shop can sell. `sick` are the names of replicas with a symptom. */
function verdictOf(cluster, sick) {
  const halt = haltOf(cluster);
  if (halt) return halt;
  if (!cluster.leader) return "Orders wait until a leader is elected.";
  if (cluster.orders.length > 0 && cluster.orders.every((view) => !view.active || view.why)) return "Orders wait until an order server is ready.";
  return sick.includes(cluster.leader) ? "The shop can sell, but orders may be slow." : "The shop can sell.";
}

export class Cluster {
  #last = null;
  #samples = [];
  #events = [];
  #replicas = new Map();
  #orders = new Map();
  #stop = null;
  /** The time on this page's clock when the front end started. */
  #began = 0;
  #isNew = true;
  /** When the last message arrived, and whether the stream is cut since. */
  #lastMessage = 0;
  #isOld = false;
  #draw = eachFrame(() => this.#drawNow());

  constructor(place) {
    this.wires = s("svg", { class: "wires", "aria-hidden": "true" });
    this.front = this.#frontCard();
    this.orderTier = h("div", { class: "tier orders-tier" });
    this.replicaTier = h("div", { class: "tier replicas-tier" });
    this.headline = h("p", { class: "headline", role: "status" });
    this.picture = h("section", { class: "picture", "aria-labelledby": "picture-title" },
      h("h2", { id: "picture-title", class: "unseen" }, "Servers"), this.wires,
      h("div", { class: "tier" }, this.front.element), this.orderTier, this.replicaTier,
      h("ul", { class: "legend cells-legend" }, ["applied", "committed", "logged", "missing", "purged"].map((state) => h("li", {}, h("span", { class: `swatch ${state}` }), CELL_NAMES[state]))));
    this.timeline = new Timeline();
    const rate = (value) => `${brief(value)}/s`;
    this.charts = [
      new Chart({ title: "Reads a second", note: "by where they were answered", format: rate, series: [
        { name: "from the cache", value: (sample) => sample.hits }, { name: "from a replica", value: (sample) => sample.reads }] }),
      new Chart({ title: "Writes a second", note: "sent on by this front end", format: rate, series: [
        { name: "orders", value: (sample) => sample.orders }, { name: "changes of items", value: (sample) => sample.changes }] }),
      new Chart({ title: "Latency", note: "99th percentile, rounded to a power of two", format: time, isLogarithmic: true, least: 1, series: [
        { name: "a batch of orders", value: (sample) => sample.order_ms?.p99 ?? null }, { name: "a read at a replica", value: (sample) => sample.read_ms?.p99 ?? null }] }),
    ];
    place.append(this.headline, this.picture, this.timeline.element,
      h("section", { class: "charts", "aria-labelledby": "charts-title" }, h("h2", { id: "charts-title", class: "unseen" }, "The last five minutes"), this.charts.map((chart) => chart.element)));
    new ResizeObserver(this.#draw).observe(this.picture);
  }

  open(onState) {
    this.#stop = follow({
      url: () => { this.#isNew = true; return "/v1/cluster"; },
      onMessage: (event, data) => { if (event === "cluster") this.#receive(data); },
      onState: (state) => {
        this.#isOld = state !== "live";
        setAttr(this.picture, "data-old", this.#isOld);
        this.#draw();
        onState(state);
      },
    });
  }

  close() {
    this.#stop?.();
    this.#stop = null;
  }

  #receive(message) {
    // The first message of a stream has everything of the last five minutes.
    if (this.#isNew) {
      [this.#samples, this.#events, this.#isNew] = [[], [], false];
      this.#began = Date.now() - message.now_ms;
      this.timeline.clear();
    }
    this.#last = message;
    this.#lastMessage = Date.now();
    this.#samples.push(...message.samples);
    this.#events.push(...message.events);
    this.#samples = this.#samples.filter((sample) => message.now_ms - sample.at_ms <= SPAN_MS);
    this.#draw();
  }

  #drawNow() {
    if (!this.#last || this.picture.clientWidth === 0) return;
    const { cluster, status, now_ms: now } = this.#last;
    this.#drawHeadline(cluster, status);
    this.#drawFront(cluster.frontend);
    sync(this.orderTier, this.#orders, cluster.orders, orderCard, (card, view) => {
      const isReady = view.active && !view.why;
      setAttr(card.element, "data-role", isReady ? "up" : view.active ? "waiting" : "down");
      setText(card.badge, isReady ? "Ready" : view.active ? "Waiting" : "Down");
      setText(card.line, view.address);
      setText(card.why, !view.why ? "" : view.active && !cluster.leader ? "It runs, but waits for a leader of the catalogs" : view.why);
    });
    const scale = this.#scale(status, now);
    sync(this.replicaTier, this.#replicas, cluster.catalogs, (name) => new Replica(name), (card, view) => {
      card.draw(view, status.find((one) => one.node === view.node), scale, cluster.leader);
    });
    this.#drawWires(cluster);
    const names = cluster.catalogs.map((view) => view.node);
    this.timeline.draw({ names, samples: this.#samples, events: this.#events, now, began: this.#began });
    const marked = this.timeline.marked(this.#events);
    this.charts.forEach((chart) => chart.draw(this.#samples, now, marked));
  }

  /** The common scale of all replicas. */
  #scale(status, now) {
    const most = (key) => Math.max(0, ...status.map((one) => one[key]));
    this.end = Math.max(this.end ?? 0, most("last_log"));
    const recent = this.#samples.filter((sample) => now - sample.at_ms <= RATE_OVER_MS);
    const grown = recent.length > 1 ? recent.at(-1).position - recent[0].position : 0;
    const tolerance = Math.ceil((grown / (RATE_OVER_MS / 1000)) * ASKED_WITHIN_S);
    return { end: this.end, most: niceAbove(Math.max(10, this.end)), committed: most("committed"), tolerance };
  }

  #drawHeadline(cluster, status) {
    const down = [...cluster.catalogs, ...cluster.orders].filter((view) => !view.active && !view.halted).map((view) => view.node);
    const halted = cluster.catalogs.filter((view) => view.halted).map((view) => view.node);
    const term = status.find((one) => one.node === cluster.leader && one.role === "leader")?.term;
    const leads = cluster.leader ? `${cluster.leader} leads${term ? ` in term ${count(term)}` : ""}` : "Nobody leads";
    const from = this.#isOld ? `As it was at ${clock.format(this.#lastMessage)}: ` : "";
    const sick = cluster.catalogs.filter((view) => view.active && view.symptom).map((view) => view.node);
    const troubles = [["Halted", halted], ["Not answering", down], ["Sick", sick]].filter(([, nodes]) => nodes.length > 0).map(([what, nodes]) => `${what}: ${nodes.join(", ")}.`);
    setText(this.headline, `${from}${verdictOf(cluster, sick)} ${leads}. ${troubles.join(" ") || "All servers answer."}`);
    setAttr(this.headline, "data-bad", this.#isOld || !cluster.leader || troubles.length > 0);
  }

  #frontCard() {
    const [title, badge, rate] = [h("h3", {}), h("span", { class: "badge" }), h("b", { class: "rate" })];
    const facts = h("dl", { class: "facts" });
    const arc = s("circle", { cx: 30, cy: 30, r: 25, pathLength: 100, class: "arc" });
    const ring = s("svg", { class: "ring", viewBox: "0 0 60 60", "aria-hidden": "true" }, s("circle", { cx: 30, cy: 30, r: 25, class: "track" }), arc);
    const values = Object.fromEntries(FACTS.map((name) => [name, h("dd", {})]));
    facts.append(...FACTS.map((name) => h("div", {}, h("dt", {}, name), values[name])));
    const element = h("article", { class: "card front" },
      h("div", { class: "head" }, title, badge),
      h("div", { class: "front-body" }, h("div", { class: "hit-rate" }, ring, h("p", {}, rate, h("span", {}, "answered from the cache"))), facts));
    return { element, title, badge, rate, arc, values };
  }

  #drawFront({ node, position, stream, stream_age_ms: age, cache }) {
    const { element, title, badge, rate, arc, values } = this.front;
    setText(title, node);
    setAttr(element, "data-role", stream === "live" ? "up" : "down");
    setText(badge, stream === "live" ? "Stream live" : "Stream cut");
    const asked = cache.hits + cache.misses;
    const share = asked > 0 ? (100 * cache.hits) / asked : 0;
    setText(rate, asked > 0 ? `${share >= 99.95 ? "100" : share.toFixed(1)} %` : "–");
    setAttr(arc, "stroke-dasharray", `${share} 100`);
    setText(values["Stream position"], count(position));
    setText(values["Last heard"], age < 250 ? "just now" : `${time(age)} ago`);
    setText(values["Cached answers"], count(cache.entries));
    setText(values["Reads"], `${brief(cache.hits)} hit, ${brief(cache.misses)} missed`);
    setText(values["Invalidated"], count(cache.invalidations));
  }

  /**
   * Draws the connections: from the front end to the order servers, from those to the leader, and from the leader to
   * the followers.
   */
  #drawWires(cluster) {
    const box = this.picture.getBoundingClientRect();
    const isWide = matchMedia("(min-width: 860px)").matches;
    if (!isWide) return this.wires.replaceChildren();
    const spot = (element, side) => {
      const { left, right, top, bottom } = element.getBoundingClientRect();
      return [(left + right) / 2 - box.left, (side === "top" ? top : bottom) - box.top];
    };
    const wires = [];
    const wire = (from, to, isLive, dip = 0) => {
      const [[x1, y1], [x2, y2]] = [from, to];
      const bend = dip ? y1 + dip : (y1 + y2) / 2;
      wires.push(s("path", { d: `M${x1} ${y1}C${x1} ${bend} ${x2} ${bend} ${x2} ${y2}`, class: isLive ? "wire live" : "wire" }));
    };
    const leader = this.#replicas.get(cluster.leader);
    for (const view of cluster.orders) {
      const { element } = this.#orders.get(view.node);
      wire(spot(this.front.element, "bottom"), spot(element, "top"), view.active);
      if (leader) wire(spot(element, "bottom"), spot(leader.element, "top"), view.active);
    }
    for (const view of cluster.catalogs) {
      if (leader && view.node !== cluster.leader) wire(spot(leader.element, "bottom"), spot(this.#replicas.get(view.node).element, "bottom"), view.active, 26);
    }
    const isBusy = (this.#samples.at(-1)?.orders ?? 0) + (this.#samples.at(-1)?.changes ?? 0) > 0;
    setAttr(this.wires, "data-busy", isBusy);
    this.wires.replaceChildren(...wires);
  }
}

const FACTS = ["Stream position", "Last heard", "Cached answers", "Reads", "Invalidated"];
const CELL_NAMES = { applied: "applied", committed: "committed", logged: "in the log", missing: "not here yet", purged: "purged behind a snapshot" };

function orderCard(name) {
  const [badge, line, why] = [h("span", { class: "badge" }), h("p", { class: "line" }), h("p", { class: "why" })];
  const element = h("article", { class: "card order-server", "data-node": name }, h("div", { class: "head" }, h("h3", {}, name), badge), line, why);
  return { element, badge, line, why };
}

/** Updates the cards, one for each view and in the same order. Removes cards without a view. */
function sync(place, cards, views, make, draw) {
  const gone = new Set(cards.keys());
  views.forEach((view, index) => {
    gone.delete(view.node);
    let card = cards.get(view.node);
    if (!card) {
      card = make(view.node);
      cards.set(view.node, card);
    }
    if (place.children[index] !== card.element) place.insertBefore(card.element, place.children[index] ?? null);
    draw(card, view);
  });
  for (const name of gone) {
    cards.get(name).element.remove();
    cards.delete(name);
  }
}
