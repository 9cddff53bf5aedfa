//! A client for Server-Sent Events that reports cuts, reconnects, and continues where it was.
//!
//! It uses `fetch`, because an `EventSource` does not distinguish a refusal from a cut, or a dead connection from a
//! silent one.

import { authorization, otherToken } from "./token.js";

/** The servers send something at least every second. */
const SILENCE_MS = 3500;
const FIRST_PAUSE_MS = 150;
const LONGEST_PAUSE_MS = 3000;
/**
  * A hidden page closes its stream after this time, and a page that was never visible opens none, because a browser has six
  * connections for all of its tabs.
 */
const HIDDEN_MS = 3000;

/** Parses the complete messages in `text`. `rest` is what follows them. */
export function messagesOf(text) {
  const parts = text.split("\n\n");
  const rest = parts.pop();
  const messages = parts.map((part) => {
    const message = { event: "message", data: "", id: "" };
    for (const line of part.split("\n")) {
      const colon = line.indexOf(":");
      if (colon > 0) message[line.slice(0, colon)] = line.slice(colon + 1).trimStart();
    }
    return message;
  });
  return { messages, rest };
}

/**
  * Follows the stream at `url()`, which is called for each connection. Calls `onMessage(event, data)`, `onState("live" | "cut" |
  * "resting")`, and `onGone()` if the position is no longer available. Returns a function that ends the stream.
 */
export function follow({ url, onMessage, onState, onGone }) {
  let ended = false;
  let connection = null;
  let failures = 0;
  let resting = document.hidden;
  let wake = () => {};

  const pause = (ms) => new Promise((resolve) => {
    const timer = setTimeout(resolve, ms);
    wake = () => { clearTimeout(timer); resolve(); };
  });

  async function once() {
    connection = new AbortController();
    let watchdog = 0;
    const heard = () => {
      clearTimeout(watchdog);
      watchdog = setTimeout(() => connection.abort(), SILENCE_MS);
    };
    heard();
    try {
      const sent = authorization();
      const response = await fetch(url(), {
        headers: { accept: "text/event-stream", ...sent },
        cache: "no-store",
        signal: connection.signal,
      });
      if (response.status === 410) return onGone?.();
      if (response.status === 401 || response.status === 403) return await otherToken(sent, await response.json());
      if (!response.ok) throw new Error(`the stream answered ${response.status}`);
      const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
      let text = "";
      for (;;) {
        const { value, done } = await reader.read();
        if (done || ended) return;
        heard();
        const { messages, rest } = messagesOf(text + value);
        text = rest;
        for (const { event, data } of messages) onMessage(event, JSON.parse(data));
        if (messages.length > 0) {
          failures = 0;
          onState("live");
        }
      }
    } finally {
      clearTimeout(watchdog);
      connection.abort();
    }
  }

  async function run() {
    while (!ended) {
      if (document.hidden && failures === 0 && resting) {
        onState("resting");
        await pause(3_600_000);
        continue;
      }
      try {
        await once();
      } catch (error) {
        // These two errors are cuts. Anything else is a bug of this page and must be visible.
        if (error.name !== "AbortError" && !(error instanceof TypeError && isNetwork(error))) report(error);
      }
      if (ended) return;
      if (!resting) {
        failures += 1;
        onState("cut");
        await pause(Math.min(FIRST_PAUSE_MS * 2 ** (failures - 1), LONGEST_PAUSE_MS));
      }
    }
  }

  let timer = 0;
  const seen = () => {
    clearTimeout(timer);
    if (document.hidden) {
      timer = setTimeout(() => { resting = true; failures = 0; connection?.abort(); }, HIDDEN_MS);
    } else {
      resting = false;
      wake();
    }
  };
  const online = () => wake();
  document.addEventListener("visibilitychange", seen);
  addEventListener("online", online);
  run();
  return () => {
    ended = true;
    clearTimeout(timer);
    document.removeEventListener("visibilitychange", seen);
    removeEventListener("online", online);
    connection?.abort();
    wake();
  };
}

const isNetwork = (error) => /fetch|network|connection|body|stream/i.test(error.message);

/** Shows an error with `errors.js`. The stream continues. */
function report(error) {
  if (!/^the stream answered (429|5\d\d)/.test(error.message)) reportError(error);
}
