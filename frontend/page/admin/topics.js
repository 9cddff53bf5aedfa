//! The topics of the catalogue, for filters and suggestions.

import { count, h, isolated, topicName } from "../dom.js";
import { may } from "./access.js";
import { MAX_BYTES, textField } from "./fields.js";
import { get, retrying } from "./requests.js";

const RETRIES = 4;

/** @returns {Promise<{topic: string, total: number}[]>} none if they cannot be read: they are only a help */
const loadTopics = () => retrying(RETRIES, () => get("/v1/items:summary", { on_sale: may("read") && "any" })).then(({ topics }) => topics, () => []);

/** @type {(value?: string) => import("./fields.js").Field} Suggests the existing topics, and takes any other. */
export function topicField(value) {
  const field = textField("topic", "Category", value, { required: true, list: "field-topics", maxBytes: MAX_BYTES.topic });
  const list = h("datalist", { id: "field-topics" });
  field.element.append(list);
  loadTopics().then((topics) => list.append(...topics.map(({ topic }) => h("option", { value: topic }))), reportError);
  return field;
}

/** @type {(filters: import("./lists.js").Filters) => HTMLElement} */
export function topicFilter(filters) {
  const chosen = filters.page.query.topic;
  const element = filters.select("topic", "Category", [["", "All categories"], ...(chosen ? [[chosen, topicName(chosen)]] : [])]);
  const others = (/** @type {Awaited<ReturnType<typeof loadTopics>>} */ topics) =>
    topics.filter(({ topic }) => topic !== chosen).map(({ topic, total }) => h("option", { value: topic }, `${isolated(topicName(topic))} (${count(total)})`));
  loadTopics().then((topics) => element.querySelector("select")?.append(...others(topics)), reportError);
  return element;
}
