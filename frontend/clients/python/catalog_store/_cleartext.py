"""Keeps a token from crossing a network unencrypted."""

from collections.abc import Iterable
from ipaddress import ip_address
from urllib.request import getproxies, proxy_bypass

import httpx


def refuse_cleartext(urls: Iterable[str], *, uses_proxy_variables: bool) -> None:
    """Raises `ValueError` if a request to one of the URLs would leave this machine as plain HTTP."""
    for url in map(httpx.URL, urls):
        if url.scheme == "https":
            continue
        if not _is_loopback(url.host):
            raise ValueError(
                f"the token would be sent unencrypted to {url}: use https://, or pass allow_http=True if you trust "
                "the network"
            )
        if uses_proxy_variables and getproxies().keys() & {"http", "all"} and not proxy_bypass(url.host):
            raise ValueError(
                f"the token for {url} would be sent unencrypted to the environment's proxy: create http_client with "
                f"trust_env=False, add {url.host} to NO_PROXY, or pass allow_http=True if you trust the proxy"
            )


def _is_loopback(host: str) -> bool:
    try:
        return ip_address(host).is_loopback
    except ValueError:
        # A resolver may ask DNS for any other name, even for one under `.localhost`.
        return host == "localhost"
