//! Lets a page keep its state in the address without undoing a navigation.
//!
//! A link changes the address at once, but the router hears of it later. A response or a timer of the old page can come between.

export class AddressBar {
  #hash = location.hash;
  #signal;

  /** @param {AbortSignal} signal aborts when the router leaves the page */
  constructor(signal) {
    this.#signal = signal;
    addEventListener("hashchange", () => {
      // The skip link replaces the hash without leaving the page.
      if (!location.hash.startsWith("#admin")) this.#hash = location.hash;
    }, { signal });
  }

  /** @returns {boolean} */
  #isOnPage() {
    return !this.#signal.aborted && location.hash === this.#hash;
  }

  /** @type {(address: string, state?: unknown) => void} Stays on the page. */
  replace(address, state = null) {
    if (!this.#isOnPage()) return;
    history.replaceState(state, "", address);
    this.#hash = location.hash;
  }

  /** @param {string} address */
  go(address) {
    if (this.#isOnPage()) location.hash = address;
  }
}
