//! Checks whether the shop can sell, and from when the shown data is, while the page is visible.

import { ask } from "./api.js";
import { clock } from "./dom.js";
import { wantsToken } from "./token.js";

const EVERY_MS = 3000;
/** The interval while something is wrong. */
const SOON_MS = 1000;
const PATIENCE_MS = 5000;
/** A normal election takes less than this. */
const ELECTION_MS = 2000;

const halted = (why) => `Nothing can be bought: ${why}.`;
const ofThem = (down, all, one) => `${down} of ${all} ${one}s ${down === 1 ? "is" : "are"} down`;

/** Why nothing can be bought, from the document of `/v1/cluster`. Empty if the shop can sell. */
export function haltOf({ frontend, catalogs, orders, leader }) {
  const age = frontend.led_age_ms ?? Infinity;
  if (!leader && age >= ELECTION_MS) {
    const down = catalogs.filter((one) => !one.active).length;
    if (catalogs.some((one) => one.halted)) return halted("the catalogs have stopped because of an error");
    return halted(2 * down >= catalogs.length ? ofThem(down, catalogs.length, "catalog") : "the catalogs have no leader");
  }
  if (orders.length > 0 && orders.every((one) => !one.active)) return halted(ofThem(orders.length, orders.length, "order server"));
  return "";
}

export class Health {
  /** Why nothing can be bought, or empty. */
  halt = "";
  /** From when the shown data is, if it is old. By this page's clock. */
  since = null;
  /** Whether the front end reports that it has no leader, or is not ready. */
  isLeaderless = false;
  /** When the data was last known to be current. By this page's clock. */
  #last = null;
  #timer = 0;
  #isWatched = false;
  /** Whoever may not see the cluster learns only whether the front end is ready. */
  #path = "/v1/cluster";

  constructor(onChange) {
    this.onChange = onChange;
    document.addEventListener("visibilitychange", () => this.#restart());
  }

  /** Starts or stops the checks. */
  watch(isWatched) {
    this.#isWatched = isWatched;
    this.#restart();
  }

  /** Takes a document of `/v1/cluster`. */
  update(cluster) {
    const halt = haltOf(cluster);
    const age = cluster.frontend.led_age_ms;
    if (cluster.leader) this.#last = Date.now();
    else if (typeof age === "number") this.#last = Math.max(this.#last ?? 0, Date.now() - age);
    this.isLeaderless = Boolean(halt) && !cluster.leader;
    this.#set(halt, halt && !cluster.leader ? this.#last : null);
  }

  /** Notes that the front end does not answer. */
  fail() {
    this.isLeaderless = false;
    this.#set(halted("the shop cannot be reached"), this.#last);
  }

  /** The message for the user. */
  get text() {
    return this.since ? `${this.halt} What you see is from ${clock.format(this.since)}.` : this.halt;
  }

  #ready(isReady) {
    this.isLeaderless = !isReady;
    if (isReady) this.#last = Date.now();
    this.#set(isReady ? "" : halted("the shop cannot answer at the moment"), isReady ? null : this.#last);
  }

  #set(halt, since) {
    const isNew = halt !== this.halt || (since === null) !== (this.since === null);
    this.halt = halt;
    // The time stays the same while the problem lasts.
    if (isNew) this.since = since;
    if (isNew) this.onChange();
  }

  #restart() {
    clearTimeout(this.#timer);
    if (this.#isWatched && !document.hidden) this.#ask().catch(reportError);
  }

  async #ask() {
    const path = this.#path;
    const answer = await ask(path, { signal: AbortSignal.timeout(PATIENCE_MS), isOptional: true }).catch(() => null);
    if (!this.#isWatched || document.hidden) return;
    if (wantsToken(answer?.data) || answer?.status === 429) this.#path = "/readyz";
    else if (answer && path === "/readyz") this.#ready(answer.status === 200);
    else if (answer?.status === 200) this.update(answer.data);
    else this.fail();
    clearTimeout(this.#timer);
    this.#timer = setTimeout(() => this.#restart(), this.halt ? SOON_MS : EVERY_MS);
  }
}
