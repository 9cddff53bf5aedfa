//! The catalogue's topics (categories), for filters and suggestions.

import { count, h, isolated, topicName } from "../../shared/dom.js";
import { may } from "./access.js";
import { MAX_BYTES, textField } from "../ui/fields.js";
import { get } from "./requests.js";

/**
 * Reads the topics with their item counts. Errors give an empty list, because the topics are only suggestions.
 * @returns {Promise<{topic: string, total: number}[]>}
 */
const loadTopics = () => get("/v1/items:summary", { on_sale: may("read") && "any" }).then(({ topics }) => topics, () => []);

/**
 * Creates the category field, which suggests the existing topics and also accepts a new topic.
 * @type {(value?: string) => import("../ui/fields.js").Field}
 */
export function topicField(value) {
  const field = textField("topic", "Category", value, { required: true, list: "field-topics", maxBytes: MAX_BYTES.topic });
  const list = h("datalist", { id: "field-topics" });
  field.element.append(list);
  loadTopics().then((topics) => list.append(...topics.map(({ topic }) => h("option", { value: topic }))), reportError);
  return field;
}

/** @type {(filters: import("../ui/lists.js").Filters) => HTMLElement} */
export function topicFilter(filters) {
  const chosen = filters.page.query.topic;
  const element = filters.select("topic", "Category", [["", "All categories"], ...(chosen ? [[chosen, topicName(chosen)]] : [])]);
  const others = (/** @type {Awaited<ReturnType<typeof loadTopics>>} */ topics) =>
    topics.filter(({ topic }) => topic !== chosen).map(({ topic, total }) => h("option", { value: topic }, `${isolated(topicName(topic))} (${count(total)})`));
  loadTopics().then((topics) => element.querySelector("select")?.append(...others(topics)), reportError);
  return element;
}
