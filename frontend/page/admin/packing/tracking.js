//! Leads the keyboard from a parcel's quantities to its tracking number.

/**
 * Makes Enter in a quantity field focus the tracking field, so that it never ships.
 * @type {(quantity: HTMLInputElement, tracking: HTMLInputElement) => void}
 */
export function leadToTracking(quantity, tracking) {
  quantity.addEventListener("keydown", (event) => {
    if (event.key !== "Enter") return;
    event.preventDefault();
    tracking.focus();
    tracking.select();
  });
}
