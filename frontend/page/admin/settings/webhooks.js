//! The page that manages webhooks, and shows the state of their deliveries.

import { count, h } from "../../shared/dom.js";
import { locked, may } from "../store/access.js";
import { closeDialog, openDialog, openForm } from "../ui/dialogs.js";
import { invalid, selectField, textField, unitsField } from "../ui/fields.js";
import { dateTime, duration } from "../ui/format.js";
import { Panel } from "../store/live.js";
import { get } from "../store/requests.js";
import { actions, badge, blank, button, facts, muted, titleBar, toast } from "../ui/widgets.js";
import { send } from "../store/writes.js";

/** @typedef {import("../types.js").WebhookAttempt} Attempt */
/** @typedef {import("../types.js").Webhook} Webhook */

/** @type {Record<string, string>} */
const PAUSES = { receiver: "Its receiver answered 410.", restore: "The store was restored from a backup." };

/**
 * Whether a webhook has stopped delivering without a user having paused it.
 * @type {(webhook: Webhook) => boolean}
 */
const needsAttention = ({ state, paused_by = "" }) => state === "failing" || paused_by in PAUSES;

/** @type {(webhook: Webhook) => HTMLElement} */
function status(webhook) {
  if (webhook.state === "paused") return badge("Paused", needsAttention(webhook) ? "bad" : "info");
  if (webhook.state === "failing") return badge("Failing", "bad");
  return webhook.failing_since ? badge("Retrying", "warn") : badge("Active", "good");
}

/** @type {(webhook: Webhook, rest?: string) => string} */
const pathOf = ({ id }, rest = "") => `/v1/webhooks/${id}${rest}`;

/** @param {Webhook} webhook */
function showSecret({ secret }) {
  openDialog("Signing secret",
    h("p", {}, "Give it to the receiver now. It is not shown again."),
    h("p", {}, h("code", { class: "secret" }, secret)),
    h("div", { class: "dialog-foot" }, actions(button("Done", closeDialog, "primary"))));
}

/** @param {Webhook} [webhook] the webhook to edit; omit it to add a webhook */
function edit(webhook) {
  const url = textField("url", "URL", webhook?.url ?? "", { required: true, inputmode: "url", maxlength: 2048, hint: "Whoever runs the store must have allowed its address." });
  const types = textField("types", "Events", webhook?.types.join(", ") ?? "order.*", { hint: "Such as order.placed, order.refunded, stock.* or * for all movements. item.changed, alone, sends whole items." });
  const batch = unitsField("batch", "Events per request", { value: webhook?.batch ?? 1, min: 1, max: 1000, required: true });
  const after = selectField("after", "Begin", [["now", "With the next event"], ["start", "With all past events"]]);
  openForm({
    title: webhook ? "Edit webhook" : "Add webhook",
    fields: webhook ? [url, types, batch] : [url, types, batch, after],
    submit: webhook ? "Save" : "Add",
    write: () => {
      const body = { url: url.read(), types: String(types.read() ?? invalid("Enter at least one type of event.")).split(/[\s,]+/).filter(Boolean), batch: batch.read() };
      if (webhook) return { method: "PATCH", path: pathOf(webhook), body, done: "Saved the webhook." };
      return { method: "POST", path: "/v1/webhooks", body: { ...body, after: after.read() }, done: "Added the webhook." };
    },
    onDone: (answer) => answer.secret && showSecret(answer),
  });
}

/** @param {Webhook} webhook */
function seek(webhook) {
  const after = selectField("after", "Continue", [["start", "From the beginning: send all events again"], ["now", "From now: skip all that are not delivered"]]);
  openForm({
    title: "Replay or skip",
    fields: [after],
    submit: "Continue there",
    isDestructive: true,
    write: () => ({ method: "POST", path: pathOf(webhook, "/seek"), body: { after: after.read() }, done: "Moved the webhook." }),
  });
}

/** @type {(webhook: Webhook) => HTMLDialogElement} */
const rotate = (webhook) => openForm({
  title: "New secret",
  intro: "For a day, deliveries are signed with both the old secret and the new one.",
  submit: "Make a new secret",
  write: () => ({ method: "POST", path: pathOf(webhook, "/rotate"), done: "Made a new secret." }),
  onDone: showSecret,
});

/** @type {(webhook: Webhook) => HTMLDialogElement} */
const remove = (webhook) => openForm({
  title: "Remove webhook",
  intro: `${webhook.url} gets no further events. To stop it for a while, pause it instead.`,
  submit: "Remove",
  isDestructive: true,
  write: () => ({ method: "DELETE", path: pathOf(webhook), done: "Removed the webhook." }),
});

/** @type {(webhook: Webhook, paused: boolean) => Promise<void>} */
const setPaused = (webhook, paused) =>
  send({ method: "PATCH", path: pathOf(webhook), body: { paused }, done: paused ? "Paused the webhook." : "Resumed the webhook." }).catch((error) => toast(error.message));

/** @param {Webhook} webhook */
async function test(webhook) {
  toast("Sending a test event…");
  try {
    /** @type {Attempt} */
    const attempt = await send({ method: "POST", path: pathOf(webhook, "/test"), done: "Sent a test event." });
    toast(attempt.error ? `The test event was not delivered: ${attempt.error}.` : `The receiver answered ${attempt.status}.`);
  } catch (error) {
    toast(/** @type {Error} */ (error).message);
  }
}

/** @type {(webhook: Webhook) => HTMLElement} */
function describe(webhook) {
  const { id, url, types, batch, lag_seconds, last_failure, paused_by = "" } = webhook;
  const isPaused = webhook.state === "paused";
  return h("section", { class: "card webhook", "data-key": id },
    titleBar(h("h2", {}, url), status(webhook)),
    paused_by in PAUSES && h("p", { class: "notice" }, `${PAUSES[paused_by]} No event is lost: resume it when the receiver is ready.`),
    facts(
      ["Events", `${types.join(", ")}${batch > 1 ? `, up to ${count(batch)} per request` : ""}`],
      ["Behind by", lag_seconds ? duration(lag_seconds) : "Nothing"],
      ["Last failure", last_failure && h("span", {}, `${last_failure.error} `, muted(dateTime(last_failure.time)))],
      ["Id", h("code", {}, id)]),
    actions(
      button(isPaused ? "Resume" : "Pause", () => setPaused(webhook, !isPaused)),
      !isPaused && webhook.failing_since && button("Retry now", () => setPaused(webhook, false)),
      button("Send test", () => test(webhook)),
      button("Edit", () => edit(webhook)),
      button("Replay or skip", () => seek(webhook)),
      button("New secret", () => rotate(webhook)),
      button("Remove", () => remove(webhook))));
}

/** @type {(signal: AbortSignal) => Promise<number>} */
export async function countStoppedWebhooks(signal) {
  const { webhooks } = await get("/v1/webhooks", {}, signal);
  return webhooks.filter(needsAttention).length;
}

/** @param {import("../page-types.js").Page} page */
export function webhooksPage(page) {
  if (!may("read")) return [page.title("Webhooks"), locked("read", "webhooks")];
  const list = new Panel(page, async (signal) => {
    const { webhooks } = await get("/v1/webhooks", {}, signal);
    return webhooks.length ? webhooks.map(describe) : [h("div", { class: "card" }, blank("No webhooks yet. They tell your other systems of orders, stock and items."))];
  });
  return [titleBar(page.title("Webhooks"), button("Add webhook", () => edit(), "primary")), list.element];
}
