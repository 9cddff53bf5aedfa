//! Says why the store has refused a sale, and what to do at the counter. The store's own text names items by number,
//! and is written for developers.

import { count } from "../../shared/dom.js";
import { dateTime } from "../ui/format.js";

/**
 * @param {import("../store/requests.js").Problem} problem
 * @param {(number: number) => string | undefined} titleOf
 * @param {boolean} hasLocations whether the form has the field "Sold from"
 * @param {boolean} isClaimed whether the item's line says who has its units
 * @returns {string | undefined} nothing if the store's own text must do
 */
export function causeOfRefusal({ code, facts }, titleOf, hasLocations, isClaimed) {
  if (code === "no-such-location" || code === "never-sells") return "that location was removed, or has stopped selling. Choose another under “Sold from”.";
  const title = titleOf(facts.item_number);
  const kit = titleOf(facts.kit);
  if (code === "no-such-item" && kit) return `a part of “${kit}” was withdrawn. Remove the kit’s line.`;
  if (!title) return undefined;
  const name = kit ? `“${title}” (a part of “${kit}”)` : `“${title}”`;
  switch (code) {
    case "out-of-stock": {
      if (facts.waiting) return `customers are on the waiting list for ${name}.`;
      const shortage = `the order needs ${count(facts.wanted)} of ${name}, with ${count(facts.left)} available`;
      // Units that are held, or recorded at another location, are on a shelf without being a reason to count it.
      const held = facts.held ? ` and ${count(facts.held)} held for other customers` : "";
      const advice = isClaimed ? "Its line says who has the rest, which may still be on the shelf. Count it only if there are more." : "If the shelf has more, count it.";
      return `${shortage}${held}. ${hasLocations ? "Check “Sold from”. " : ""}${advice}`;
    }
    case "not-on-sale":
      return `${name} is hidden. Remove its line, or make it active.`;
    case "no-such-item":
      return `${name} was withdrawn. Remove its line.`;
    case "not-open":
      return `the sale of ${name} opens on ${dateTime(facts.opens_at)}. Remove its line.`;
    case "customer-needed":
      return `${name} has a limit per customer. Enter the customer.`;
    case "limit-reached":
      return `each customer can have ${count(facts.limit)} of ${name}, and this one has ${count(facts.has)} already. Sell fewer.`;
    default:
      return undefined;
  }
}
