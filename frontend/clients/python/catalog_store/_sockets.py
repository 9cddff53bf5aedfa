"""An httpx transport whose blocking socket operations can be cancelled from another thread. httpcore's default backend
cannot do this, because it exposes a socket only after the connection and the TLS handshake.
"""

import selectors
import socket
import ssl
from collections.abc import Iterator
from contextlib import contextmanager, nullcontext
from typing import Any

import httpcore
import httpx

from ._cancellation import current_cancellation

# asyncio needs no special transport, because the event loop can cancel a task at any time.
AsyncCancellableTransport = httpx.AsyncHTTPTransport


class CancellableTransport(httpx.HTTPTransport):
    def __init__(self, *, verify: ssl.SSLContext, limits: httpx.Limits) -> None:
        super().__init__(verify=verify, limits=limits)
        # Replace the pool, because httpx has no parameter for the network backend. The class must still derive from
        # `httpx.HTTPTransport`, because tracing libraries patch that class.
        self._pool = httpcore.ConnectionPool(
            ssl_context=verify,
            max_connections=limits.max_connections,
            max_keepalive_connections=limits.max_keepalive_connections,
            keepalive_expiry=limits.keepalive_expiry,
            network_backend=_Backend(),
        )


class _Backend(httpcore.NetworkBackend):
    def connect_tcp(
        self,
        host: str,
        port: int,
        timeout: float | None = None,
        local_address: str | None = None,
        socket_options: object = None,
    ) -> httpcore.NetworkStream:
        with _errors_as(httpcore.ConnectTimeout, httpcore.ConnectError):
            failure = OSError(f"{host} has no address")
            for family, _, _, _, address in socket.getaddrinfo(host, port, type=socket.SOCK_STREAM):
                try:
                    return _Stream(_connect(family, address, timeout))
                except OSError as error:
                    failure = error
            raise failure


def _connect(family: int, address: tuple[Any, ...], timeout: float | None) -> socket.socket:
    connection = socket.socket(family, socket.SOCK_STREAM)
    with _closed_on_error(connection), _waiting(connection, timeout):
        connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        connection.connect(address)
    return connection


class _Stream(httpcore.NetworkStream):
    def __init__(self, connection: socket.socket) -> None:
        self._socket = connection

    def read(self, max_bytes: int, timeout: float | None = None) -> bytes:
        with _errors_as(httpcore.ReadTimeout, httpcore.ReadError), _waiting(self._socket, timeout):
            return self._socket.recv(max_bytes)

    def write(self, buffer: bytes, timeout: float | None = None) -> None:
        if not buffer:
            return
        with _errors_as(httpcore.WriteTimeout, httpcore.WriteError), _waiting(self._socket, timeout, socket.SHUT_RDWR):
            self._socket.sendall(buffer)

    def close(self) -> None:
        self._socket.close()

    def start_tls(
        self, ssl_context: ssl.SSLContext, server_hostname: str | None = None, timeout: float | None = None
    ) -> httpcore.NetworkStream:
        with _errors_as(httpcore.ConnectTimeout, httpcore.ConnectError), _closed_on_error(self._socket):
            tls = ssl_context.wrap_socket(self._socket, server_hostname=server_hostname, do_handshake_on_connect=False)
            with _closed_on_error(tls), _waiting(tls, timeout):
                tls.do_handshake()
        return _Stream(tls)

    def get_extra_info(self, info: str) -> Any:
        return self._is_readable() if info == "is_readable" else None

    def _is_readable(self) -> bool:
        """The pool drops an idle connection that is readable, because the server has closed it."""
        # Prefer `poll`, because `select` fails for file descriptors above 1023. Windows has no `poll`, and no such
        # limit.
        with getattr(selectors, "PollSelector", selectors.SelectSelector)() as selector:
            try:
                selector.register(self._socket, selectors.EVENT_READ)
            except ValueError:
                # Another thread has closed the socket.
                return True
            return bool(selector.select(0))


@contextmanager
def _waiting(connection: socket.socket, timeout: float | None, direction: int = socket.SHUT_RD) -> Iterator[None]:
    """Sets the socket's timeout, and lets a cancellation shut down `direction` while the block runs.

    A read shuts down only the read direction, because OpenSSL sends an alert at the end of input, which would otherwise
    cause SIGPIPE.
    """
    connection.settimeout(timeout)
    cancellation = current_cancellation.get()
    with cancellation.interrupts(connection, direction) if cancellation else nullcontext():
        yield


@contextmanager
def _errors_as(on_timeout: type[Exception], otherwise: type[Exception]) -> Iterator[None]:
    try:
        yield
    except TimeoutError as error:
        raise on_timeout(error) from error
    except OSError as error:
        raise otherwise(error) from error


@contextmanager
def _closed_on_error(connection: socket.socket) -> Iterator[None]:
    try:
        yield
    except BaseException:
        connection.close()
        raise
