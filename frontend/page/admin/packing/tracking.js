//! Sends a scanned code to the tracking field, wherever the focus is.

/** A scanner's keys are closer together than this, and a hand that changes from keyboard to scanner takes longer. */
const PAUSE_MS = 300;
const MIN_CODE_LENGTH = 5;

/**
 * Moves a run of keys that is too long for a quantity, and puts the quantity back. Enter moves on, and never ships.
 * @param {HTMLInputElement} quantity
 * @param {number} max
 * @param {HTMLInputElement} tracking
 */
export function guardQuantity(quantity, max, tracking) {
  const codeLength = Math.max(MIN_CODE_LENGTH, max.toLocaleString("en").length + 1);
  let run = { text: "", before: "", at: -Infinity };
  // A key event has the device's time. That of an input event is later on a busy phone, but pasting has no other.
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
 * For `keydown`. Otherwise a code would choose an option of the focused menu, and its Enter would press the focused button.
 * @param {KeyboardEvent} event
 * @param {HTMLInputElement} tracking
 */
export function typeToTracking({ key, ctrlKey, metaKey, altKey, target }, tracking) {
  if (!/^\S$/u.test(key) || ctrlKey || metaKey || altKey || target instanceof HTMLInputElement) return;
  tracking.focus();
  tracking.select();
}
