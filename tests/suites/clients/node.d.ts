// What the tests, the helper for dev stores and the checkout example use of Node.js. Its own declarations are not in
// every distribution of it.

declare const process: { env: Record<string, string | undefined>; stdin: unknown; execPath: string; argv: string[] };

declare module "node:child_process" {
  interface Handle {
    ref(): void;
    unref(): void;
  }
  interface Output extends Handle {
    setEncoding(encoding: "utf8"): { on(event: "data", listen: (text: string) => void): void };
  }
  interface Child extends Handle {
    pid?: number;
    stdout: Output;
    stderr: Output;
    kill(): void;
    on(event: "close", listen: (status: number | null) => void): void;
    on(event: "error", listen: (error: Error & { code?: string }) => void): void;
  }
  export function spawn(program: string, flags: string[], options: { stdio: string[]; env?: object }): Child;
}

declare module "node:url" {
  export function fileURLToPath(url: URL): string;
}

declare module "node:test" {
  export interface TestContext {
    after(cleanUp: () => unknown): void;
  }
  export function test(name: string, run: (context: TestContext) => Promise<void>): Promise<void>;
}

declare module "node:assert/strict" {
  export function deepEqual(actual: unknown, expected: unknown): void;
  export function equal(actual: unknown, expected: unknown): void;
  export function ok(value: unknown): void;
  export function rejects(promise: Promise<unknown>, expected: object): Promise<void>;
}

declare module "node:readline" {
  export function createInterface(options: { input: unknown }): AsyncIterable<string>;
}

declare module "node:util" {
  export function inspect(value: unknown, options: { depth: number | null; showHidden: boolean }): string;
}

declare module "node:stream/consumers" {
  export function json(stream: unknown): Promise<any>;
}

declare module "node:http" {
  interface Response {
    writeHead(status: number, headers: Record<string, string>): { end(body: string): void };
  }
  export function createServer(serve: (request: { url: string; method: string; headers: Record<string, string> }, response: Response) => void): {
    close(): void;
    listen(port: number, host: string, then: () => void): void;
    address(): { port: number };
  };
}

// As an installation of the library resolves it.
declare module "catalog-store" {
  export * from "frontend/clients/javascript/index.js";
}

declare module "catalog-store/testing" {
  export * from "frontend/clients/javascript/testing.js";
}
