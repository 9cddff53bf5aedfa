// Finds and runs `cluster-config dev`.

import { spawn } from "node:child_process";

const HOW_TO_INSTALL =
  "Install the store's wheel catalog-store-server, its Debian package or its tarball (docs/developer/testing.md). Or " +
  "run `make build` in a clone of catalog-store, and set CATALOG_STORE_BIN to its folder run/built. The programs " +
  "need Linux.";

export class DevStoreError extends Error {
  name = "DevStoreError";
}

/**
 * Starts `cluster-config dev`, and resolves with the first `count` lines of its output. If the lines do not arrive
 * within `timeout`, kills the process and throws `DevStoreError`.
 * @param {string | undefined} programs
 * @param {string[]} flags
 * @param {number} count
 * @param {number} timeout In seconds.
 * @returns {Promise<{lines: string[], close: () => Promise<void>}>}
 */
export async function runDev(programs, flags, count, timeout) {
  const folder = programs || process.env.CATALOG_STORE_BIN;
  const program = folder ? `${folder}/cluster-config` : "cluster-config";
  const child = spawn(program, ["dev", ...flags], { stdio: ["ignore", "pipe", "pipe"] });
  const handles = [child, child.stdout, child.stderr];
  const ended = new Promise((resolve) => child.on("close", resolve));
  let errors = "";
  child.stderr.setEncoding("utf8").on("data", (text) => (errors += text));

  async function end() {
    handles.forEach((handle) => handle.ref());
    child.kill();
    await ended;
  }

  let timer = 0;
  /**
   * The output lines, or an error message.
   * @type {string[] | string}
   */
  const result = await new Promise((resolve) => {
    let output = "";
    child.stdout.setEncoding("utf8").on("data", (text) => {
      output += text;
      const lines = output.split("\n");
      if (lines.length > count) resolve(lines.slice(0, count));
    });
    child.on("error", (error) => {
      const isMissing = error.code === "ENOENT";
      const why = isMissing ? `is not in ${folder || "PATH"}` : `cannot be run (${error.message})`;
      resolve(`the program cluster-config ${why}. ${HOW_TO_INSTALL}`);
    });
    ended.then(() => resolve(`the dev store has not started: ${errors.trim()}`));
    timer = setTimeout(() => resolve(`the dev store does not serve after ${timeout} s: ${errors}`), timeout * 1000);
  });
  clearTimeout(timer);
  if (typeof result === "string") {
    if (child.pid !== undefined) await end();
    throw new DevStoreError(result);
  }
  // A dev store that is never closed must not keep the test process alive. The store exits with the test process.
  handles.forEach((handle) => handle.unref());
  async function close() {
    await end();
    if (errors) console.warn(errors.trimEnd());
    errors = "";
  }
  return { lines: result, close };
}
