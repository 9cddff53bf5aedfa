//! Reports the result of a scan by text, sound and vibration, because the user may be looking at a shelf.

import { changes, redraw } from "./draft.js";

/** @typedef {"good" | "warn" | "bad"} Tone */
/** @typedef {{text: string, tone: Tone, detail?: string, figure?: string}} Message */
/** @typedef {{text: string, details?: string[], choices: [label: string, choose: () => void][]}} Question */

/**
 * The sound for each kind of result. `pattern` alternates between milliseconds of sound and of silence.
 * @type {Record<Tone, {hertz: number, pattern: number[]}>}
 */
const SIGNALS = {
  good: { hertz: 1320, pattern: [50] },
  warn: { hertz: 660, pattern: [120, 80, 120] },
  bad: { hertz: 220, pattern: [250, 80, 250, 80, 250] },
};
const VOLUME = 0.1;

/**
 * This tab's current message and question about the draft. They are not stored, because saving asks its questions
 * again.
 */
export const screen = {
  /** @type {Message | null} */
  message: null,
  /**
   * The open question. It is discarded when the draft changes.
   * @type {Question | null}
   */
  question: null,
  /** The error that is blocking the queue of scans, or "". */
  obstacle: "",
};

changes.addEventListener("elsewhere", () => ([screen.message, screen.question] = [null, null]));

/** @type {AudioContext | undefined} */
let audio;

/** @param {Tone} tone */
export function sound(tone) {
  // Browsers allow neither sound nor vibration before the user's first key press or tap.
  if (/** @type {any} */ (navigator).userActivation?.hasBeenActive === false) return;
  const { hertz, pattern } = SIGNALS[tone];
  if (tone !== "good") navigator.vibrate?.(pattern);
  audio ??= new AudioContext();
  audio.resume().catch(() => {});
  const volume = new GainNode(audio, { gain: VOLUME });
  volume.connect(audio.destination);
  let time = audio.currentTime;
  for (const [index, length] of pattern.entries()) {
    if (index % 2 === 0) {
      const beep = new OscillatorNode(audio, { type: "square", frequency: hertz });
      beep.connect(volume);
      beep.start(time);
      beep.stop(time + length / 1000);
    }
    time += length / 1000;
  }
}

/** @param {Message} message */
export function say(message) {
  screen.message = message;
  sound(message.tone);
  redraw();
}

/** @param {Question} question */
export function ask(question) {
  [screen.message, screen.question] = [null, question];
  sound("warn");
  redraw();
}
