//! Lets a page store its state in the URL without undoing a navigation. Clicking a link changes the URL at once, but
//! the router gets the event later. In between, a response or a timer of the old page could overwrite the new URL.

export class AddressBar {
  #hash = location.hash;
  #signal;

  /** @param {AbortSignal} signal aborts when the router leaves the page */
  constructor(signal) {
    this.#signal = signal;
    addEventListener("hashchange", () => {
      // The "skip to content" link changes the URL's hash without leaving the page.
      if (!location.hash.startsWith("#admin")) this.#hash = location.hash;
    }, { signal });
  }

  /** @returns {boolean} */
  #isOnPage() {
    return !this.#signal.aborted && location.hash === this.#hash;
  }

  /**
   * Replaces the URL without navigating. Does nothing if the user has already left the page.
   * @type {(address: string, state?: unknown) => void}
   */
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
