//! Keeps the undo files of this browser's latest imports in IndexedDB, line by line.

/**
 * @typedef {object} SavedImport
 * @property {string} id
 * @property {string} name
 * @property {string} time
 * @property {"open" | "undoing" | "undone"} state only an open import may send further requests
 */

const MAX_KEPT = 10;
const STORES = ["imports", "lines"];

/** @type {<T>(request: IDBRequest<T>) => Promise<T>} */
const resultOf = (request) => new Promise((resolve, reject) => {
  request.onsuccess = () => resolve(request.result);
  request.onerror = () => reject(request.error);
});

/** @type {(id: string) => IDBKeyRange} */
const linesKeys = (id) => IDBKeyRange.bound([id, 0], [id, Infinity]);

/**
 * Runs `work` in one transaction, and returns its result once that is on the disk.
 * @type {<T>(mode: IDBTransactionMode, work: (imports: IDBObjectStore, lines: IDBObjectStore) => Promise<T>) =>
 * Promise<T>}
 */
async function transact(mode, work) {
  const opening = indexedDB.open("admin-imports");
  opening.onupgradeneeded = () => {
    opening.result.createObjectStore("imports", { keyPath: "id" });
    opening.result.createObjectStore("lines");
  };
  const database = await resultOf(opening);
  const transaction = database.transaction(STORES, mode, { durability: "strict" });
  database.close();
  const ended = new Promise((resolve, reject) => {
    transaction.oncomplete = resolve;
    transaction.onabort = () => reject(transaction.error);
  });
  const [result] = await Promise.all([work(transaction.objectStore("imports"), transaction.objectStore("lines")), ended]);
  return result;
}

/** @type {(imports: IDBObjectStore) => Promise<SavedImport[]>} */
const newestFirst = async (imports) => (await resultOf(imports.getAll())).sort((one, other) => other.time.localeCompare(one.time));

/** @returns {Promise<SavedImport[] | undefined>} newest first, or nothing if the browser's storage is blocked */
export const savedImports = () => transact("readonly", newestFirst).catch(() => undefined);

/** @type {(id: string) => Promise<string[]>} */
export const savedLines = (id) => transact("readonly", (_, lines) => resultOf(lines.getAll(linesKeys(id))));

/** @type {(saved: SavedImport, header: string) => Promise<void>} */
export const saveImport = (saved, header) => transact("readwrite", async (imports, lines) => {
  for (const { id } of (await newestFirst(imports)).slice(MAX_KEPT - 1)) {
    imports.delete(id);
    lines.delete(linesKeys(id));
  }
  imports.add(saved);
  lines.add(header, [saved.id, 0]);
});

/**
 * Adds a line to an undo file. With `onlyIfOpen`, returns false instead if any tab has begun to undo the import.
 * @type {(id: string, line: string, onlyIfOpen: boolean) => Promise<boolean>}
 */
export const saveLine = (id, line, onlyIfOpen) => transact("readwrite", async (imports, lines) => {
  const saved = await resultOf(imports.get(id));
  if (onlyIfOpen && saved && saved.state !== "open") return false;
  if (saved) lines.add(line, [id, await resultOf(lines.count(linesKeys(id)))]);
  return true;
});

/** @type {(id: string, state: SavedImport["state"]) => Promise<void>} */
export const saveState = (id, state) => transact("readwrite", async (imports) => {
  const saved = await resultOf(imports.get(id));
  if (saved) imports.put({ ...saved, state });
});
