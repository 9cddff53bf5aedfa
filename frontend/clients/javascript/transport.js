// Sends requests and follows streams, as `Attempts` decides.

import { refusalOf } from "./errors.js";
import { Attempts } from "./retries.js";
import { checkedKey, eventParser, queryString, webCrypto } from "./wire.js";

/** @param {number} seconds */
const sleep = (seconds) => new Promise((resolve) => setTimeout(resolve, seconds * 1000));

export class Transport {
  /** @param {import("./retries.js").FrontEnds} frontEnds @param {string | null} [token] */
  constructor(frontEnds, token) {
    // Checked here because the error of `fetch` would quote it.
    if (token && !/^[!-~]+$/.test(token.trim())) throw new TypeError("the token has characters that no token has");
    this.frontEnds = frontEnds;
    // In a closure, so that printing a client does not show the token.
    this.fetch = (/** @type {string} */ url, /** @type {RequestInit} */ request) => {
      const headers = { ...request.headers, ...(token ? { Authorization: `Bearer ${token.trim()}` } : {}) };
      return fetch(url, { ...request, headers, redirect: "manual" });
    };
  }

  /** @param {string} path @param {object} [query] */
  read(path, query = {}) {
    const revision = this.frontEnds.minRevision();
    const headers = revision === undefined ? undefined : { "X-Min-Revision": String(revision) };
    return this.send(new Attempts(this.frontEnds, `GET /v1${path}`), path + queryString(query), { headers });
  }

  /**
   * @param {string} method @param {string} path @param {unknown} [body] @param {string | null} [key]
   * @param {string} [id] names the order or hold of a write that is safe to repeat without a key
   */
  async write(method, path, body, key, id) {
    key = key == null ? (await webCrypto()).randomUUID() : checkedKey(key);
    const headers = { "Idempotency-Key": key, ...(body == null ? {} : { "Content-Type": "application/json" }) };
    const request = { method, headers, body: body == null ? undefined : JSON.stringify(body, refuseNaN) };
    return this.send(new Attempts(this.frontEnds, `${method} /v1${path}`, id ?? key), path, request);
  }

  /** @param {Attempts} attempts @param {string} path @param {RequestInit} request @returns {Promise<any>} */
  async send(attempts, path, request) {
    for (;;) {
      const alarm = new Alarm(attempts.seconds());
      const result = await this.fetch(`${attempts.url}/v1${path}`, { ...request, signal: alarm.signal })
        .then(async (response) => ({ response, text: await response.text() }))
        .finally(() => alarm.stop())
        .then(({ response, text }) => attempts.judge(response, text), (error) => attempts.broke(error));
      if (typeof result === "object") return result;
      await sleep(result);
    }
  }

  /** @param {string} path @param {object} query @returns {AsyncGenerator<any, void>} */
  async *pages(path, query) {
    for (;;) {
      const page = await this.read(path, query);
      yield page;
      if (!(page.more ?? page.next != null)) return;
      query = { ...query, after: page.next };
    }
  }

  /**
   * The data of the events named `wanted`, each once, from whichever front end works.
   * @param {string} path @param {{signal?: AbortSignal}} options @param {string} wanted @returns {AsyncGenerator<any, void>}
   */
  async *events(path, { signal, ...query }, wanted) {
    const attempts = new Attempts(this.frontEnds, `GET /v1${path}`);
    /** @type {Record<string, string>} */
    const headers = { Accept: "text/event-stream" };
    while (!signal?.aborted) {
      const [alarm, parse] = [new Alarm(attempts.seconds()), eventParser()];
      const abort = () => alarm.abort();
      signal?.addEventListener("abort", abort);
      /** @type {unknown} */
      let failure = new Error("the stream has ended");
      /**
       * Only failures of the connection are caught, and not those of the caller's loop.
       * @param {unknown} error
       */
      const note = (error) => void (failure = error);
      /** @type {object | number | undefined} */
      let pause;
      try {
        const response = await this.fetch(`${attempts.url}/v1${path}${queryString(query)}`, { headers, signal: alarm.signal }).catch(note);
        if (response?.status === 200 && response.body) {
          const reader = response.body.getReader();
          for (let chunk; (chunk = (await reader.read().catch(note))?.value); ) {
            // Comments do not count: a front end without replicas sends them in place of its bookmarks.
            for (const event of parse(chunk)) {
              alarm.stop();
              if (event.event === wanted) yield JSON.parse(event.data);
              if (signal?.aborted) return;
              throwIfLost(event);
              if (event.id) headers["Last-Event-ID"] = event.id;
              attempts.restart();
              alarm.start(attempts.seconds());
            }
          }
        } else if (response) {
          const text = await response.text().catch(note);
          if (text !== undefined) pause = attempts.judge(response, text);
        }
      } finally {
        signal?.removeEventListener("abort", abort);
        alarm.stop();
        alarm.abort();
      }
      if (!signal?.aborted) await sleep(typeof pause === "number" ? pause : attempts.broke(failure));
    }
  }
}

/** Aborts an attempt when its time is over. */
class Alarm extends AbortController {
  /** @param {number} seconds */
  constructor(seconds) {
    super();
    this.start(seconds);
  }

  /** @param {number} seconds */
  start(seconds) {
    this.timer = setTimeout(() => this.abort(new Error("timed out")), Math.min(seconds * 1000, 2 ** 31 - 1));
  }

  stop() {
    clearTimeout(this.timer);
  }
}

/**
 * JSON would turn NaN into null, which switches a guard such as `max_unit_cost` off.
 * @param {string} name @param {unknown} value
 */
function refuseNaN(name, value) {
  if (typeof value === "number" && !Number.isFinite(value)) throw new TypeError(`${name} is ${value}, and must be an integer`);
  return value;
}

/** @param {Record<string, string>} event */
function throwIfLost({ event, data }) {
  if (event === "problem") throw refusalOf(JSON.parse(data));
  if (event === "compacted") {
    const detail = "changes since this revision are no longer kept: read the items again, then watch";
    throw refusalOf({ type: "/problems/compacted", title: "Compacted", status: 410, detail, ...JSON.parse(data) });
  }
}
