"""The network between a client and the front end: a proxy that adds latency, and counts requests and bytes."""

import asyncio
import multiprocessing
import socket
import time
from collections import deque
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from typing import Any
from urllib.parse import urlsplit

# The figures that the proxy shares with its parent process.
REQUESTS, BYTES, LATENCY_MS = range(3)
# No client here sends a request before the previous response has arrived, so each request begins a chunk.
METHODS = (b"GET /", b"HEAD /", b"POST /", b"PUT /", b"PATCH /", b"DELETE /")


@dataclass
class Link:
    url: str
    counters: Any

    def counts(self) -> tuple[int, int]:
        """The requests so far, and the bytes in both directions."""
        return self.counters[REQUESTS], self.counters[BYTES]

    def set_latency(self, milliseconds: int) -> None:
        self.counters[LATENCY_MS] = milliseconds

    def wait_until_quiet(self, seconds: float) -> None:
        before = None
        while before != self.counters[REQUESTS]:
            before = self.counters[REQUESTS]
            time.sleep(seconds)


class Side(asyncio.Protocol):
    """Passes what one end of a connection sends to the other end, half a round trip later."""

    other: "Side"
    transport: asyncio.Transport

    def __init__(self, counters: Any) -> None:
        self._counters = counters
        self._chunks: deque[bytes] = deque()

    def connection_made(self, transport: asyncio.BaseTransport) -> None:
        assert isinstance(transport, asyncio.Transport)
        self.transport = transport
        transport.pause_reading()

    def data_received(self, data: bytes) -> None:
        self._counters[REQUESTS] += data.startswith(METHODS)
        self._counters[BYTES] += len(data)
        self._send(data)

    def connection_lost(self, _: Exception | None) -> None:
        self._send(b"")

    def _send(self, chunk: bytes) -> None:
        self._chunks.append(chunk)
        asyncio.get_running_loop().call_later(self._counters[LATENCY_MS] / 2000, self._deliver)

    def _deliver(self) -> None:
        chunk = self._chunks.popleft()
        if not chunk:
            self.other.transport.close()
        elif not self.other.transport.is_closing():
            self.other.transport.write(chunk)


async def connect(client: socket.socket, port: int, counters: Any) -> None:
    loop = asyncio.get_running_loop()
    client.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    # TCP's handshake takes a round trip too.
    await asyncio.sleep(counters[LATENCY_MS] / 1000)
    near = Side(counters)
    far = Side(counters)
    near.other = far
    far.other = near
    await loop.create_connection(lambda: far, "127.0.0.1", port)
    await loop.connect_accepted_socket(lambda: near, client)
    near.transport.resume_reading()
    far.transport.resume_reading()


def serve(listener: socket.socket, port: int, counters: Any) -> None:
    async def accept() -> None:
        listener.setblocking(False)
        connecting = set()
        while True:
            client, _ = await asyncio.get_running_loop().sock_accept(listener)
            task = asyncio.create_task(connect(client, port, counters))
            connecting.add(task)
            task.add_done_callback(connecting.discard)

    with suppress(KeyboardInterrupt):
        asyncio.run(accept())


@contextmanager
def link_to(url: str) -> Iterator[Link]:
    """The proxy has a process of its own, so that it never waits for the interpreter of a client."""
    context = multiprocessing.get_context("spawn")
    counters = context.RawArray("q", 3)
    with socket.create_server(("127.0.0.1", 0)) as listener:
        arguments = (listener, urlsplit(url).port, counters)
        process = context.Process(target=serve, args=arguments, daemon=True)
        process.start()
        try:
            yield Link(f"http://127.0.0.1:{listener.getsockname()[1]}", counters)
        finally:
            process.kill()
            process.join()
