// Keeps a token from crossing a network unencrypted.

/** A resolver may ask DNS for any other name, even for one under `.localhost`. `URL` normalizes IP addresses. */
const LOOPBACK = /^(localhost|127\.\d+\.\d+\.\d+|\[::1\])$/;

/**
 * Throws if a request to one of the URLs would leave this machine as plain HTTP.
 * @param {string[]} urls
 */
export function refuseCleartext(urls) {
  for (const url of urls.map((text) => new URL(text)).filter(({ protocol }) => protocol !== "https:")) {
    if (!LOOPBACK.test(url.hostname)) {
      throw new TypeError(`the token would be sent unencrypted to ${url.origin}: use https://, or pass allowHttp: true if you trust the network`);
    }
    if (isProxied(url)) {
      throw new TypeError(`the token for ${url.origin} would be sent unencrypted to the environment's proxy: `
        + `add ${url.hostname} to NO_PROXY, or pass allowHttp: true if you trust the proxy`);
    }
  }
}

/**
 * Whether Node.js was told to send plain HTTP for this URL to the proxy of the environment.
 * @param {URL} url
 */
function isProxied({ host, hostname }) {
  const { env = {}, execArgv } = /** @type {any} */ (globalThis).process ?? {};
  const usesVariables = env.NODE_USE_ENV_PROXY === "1" || `${execArgv} ${env.NODE_OPTIONS}`.includes("--use-env-proxy");
  const exempt = (env.no_proxy ?? env.NO_PROXY ?? "").split(/[,\s]+/);
  return usesVariables && Boolean(env.http_proxy ?? env.HTTP_PROXY) && !["*", host, hostname].some((name) => exempt.includes(name));
}
