// What the tests and the checkout example use of Node.js. Its own declarations are not in every distribution of it.

declare const process: { env: Record<string, string | undefined>; stdin: unknown };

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
  export function createServer(serve: (request: { url: string }, response: Response) => void): {
    listen(port: number, host: string, then: () => void): void;
    address(): { port: number };
  };
}

// As an installation of the library resolves it.
declare module "catalog-store" {
  export * from "frontend/clients/javascript/index.js";
}
