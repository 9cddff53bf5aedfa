//! Sends a scanned code to the tracking field, wherever the focus is.

/** Keys less than this far apart count as one scan. Switching from the keyboard to a scanner takes a person longer. */
const PAUSE_MS = 300;
const MIN_CODE_LENGTH = 5;

/**
 * Protects a quantity field from scans. A fast run of keys that is too long for a quantity is moved to the tracking
 * field, and the quantity is restored. Enter focuses the tracking field, and never ships.
 * @param {HTMLInputElement} quantity
 * @param {number} max
 * @param {HTMLInputElement} tracking
 */
export function guardQuantity(quantity, max, tracking) {
  const codeLength = Math.max(MIN_CODE_LENGTH, max.toLocaleString("en").length + 1);
  let run = { text: "", before: "", at: -Infinity };
  // Prefer the key event's time, because input events are delayed on a busy phone. Pasting has only an input event.
  let pressedAt = 0;
  quantity.addEventListener("beforeinput", (event) => {
    const at = pressedAt || event.timeStamp;
    pressedAt = 0;
    if (!event.data || at - run.at > PAUSE_MS) run = { text: "", before: quantity.value, at: -Infinity };
    if (!event.data) return;
    run = { ...run, text: run.text + event.data, at };
    if (run.text.length < codeLength) return;
    event.preventDefault();
    quantity.value = run.before;
    tracking.value = run.text;
    run.at = -Infinity;
    tracking.focus();
    tracking.setSelectionRange(run.text.length, run.text.length);
    [quantity, tracking].forEach((input) => input.dispatchEvent(new Event("input", { bubbles: true })));
  });
  quantity.addEventListener("keydown", (event) => {
    pressedAt = event.timeStamp;
    if (event.key !== "Enter") return;
    event.preventDefault();
    tracking.focus();
    tracking.select();
  });
}

/**
 * A `keydown` handler that redirects typing to the tracking field. Otherwise a scanned code would change the focused
 * drop-down, and its Enter would press the focused button.
 * @param {KeyboardEvent} event
 * @param {HTMLInputElement} tracking
 */
export function typeToTracking({ key, ctrlKey, metaKey, altKey, target }, tracking) {
  if (!/^\S$/u.test(key) || ctrlKey || metaKey || altKey || target instanceof HTMLInputElement) return;
  tracking.focus();
  tracking.select();
}
