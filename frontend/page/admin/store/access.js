//! The rights of this tab's access token. The servers enforce the rights; the page only hides actions that would fail.

import { h } from "../../shared/dom.js";
import { askForToken, authorization, signIn, signOut } from "../../shared/token.js";
import { Problem, get } from "./requests.js";
import { forgetWarnings } from "./warnings.js";
import { button } from "../ui/widgets.js";
import { forgetUnconfirmed } from "./writes.js";

/** @type {{tokens_required: boolean, name: string | null, rights: string[]}} */
let access = { tokens_required: false, name: null, rights: [] };

/** @type {(right: string) => boolean} */
export const may = (right) => access.rights.includes(right) || (right === "browse" && may("read")) || (["stock", "price"].includes(right) && may("edit"));

export const hasTokens = () => access.tokens_required;

/** @param {AbortSignal} signal */
export async function loadAccess(signal) {
  const sent = authorization();
  try {
    access = await get("/v1/access", {}, signal);
  } catch (error) {
    if (error instanceof Problem && error.code === "token-needed") {
      // Discards the token that the server rejected, which restarts the admin without a token.
      askForToken({ sent, problem: error.facts });
      signIn();
    }
    throw error;
  }
}

/**
 * Shows who is signed in, with a button to sign in or out.
 * @returns {HTMLElement}
 */
export function account() {
  const leave = () => {
    forgetUnconfirmed();
    forgetWarnings();
    signOut();
  };
  const content = access.name ? [h("p", {}, "Signed in as ", h("b", {}, access.name)), button("Sign out", leave)] : [button("Sign in", signIn)];
  return h("div", { class: "account", hidden: !access.tokens_required }, content);
}

/**
 * Returns a placeholder for content that the user cannot see without `right`.
 * @type {(right: string, what: string) => HTMLElement}
 */
export const locked = (right, what) => h("div", { class: "card blank" },
  h("p", {}, `To see ${what}, you need a token with the right “${right}”.`),
  button(access.name ? "Use another token" : "Sign in", signIn, "primary"),
  h("p", {}, "Ask whoever set up the shop. They were shown a token for staff then, and can make you your own with ",
    h("code", {}, `catalogctl token add NAME --can read,buy,edit${right === "operate" ? ",operate" : ""}`), "."));
