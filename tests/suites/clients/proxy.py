"""A proxy before each front end. A scenario says what happens to the next requests, whichever proxy they reach."""

import json
import socket
import threading
from collections import deque
from collections.abc import Callable
from dataclasses import dataclass
from email.message import Message
from http.client import HTTPException, HTTPResponse
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer

import cluster


@dataclass
class Exchange:
    """A request that has arrived. Unless it is answered, its connection is closed."""

    front_end: int
    method: str
    path: str
    headers: Message
    body: bytes
    client: socket.socket

    def ask_store(self) -> HTTPResponse:
        connection = cluster.connect(cluster.URLS[self.front_end])
        connection.request(self.method, self.path, self.body or None, {**self.headers, "Connection": "close"})
        return connection.getresponse()

    def respond(self, status: int, headers: dict[str, str], body: bytes = b"") -> None:
        head = "".join(f"{name}: {value}\r\n" for name, value in {**headers, "connection": "close"}.items())
        self.client.sendall(f"HTTP/1.1 {status} Status\r\n{head}\r\n".encode() + body)


Treatment = Callable[[Exchange], object]


def forward(exchange: Exchange, edit: Callable[[bytes], bytes] = bytes, cut_at: bytes | None = None) -> None:
    """Edits each line of the body. With `cut_at`, the body ends just behind that text."""
    with exchange.ask_store() as response:
        dropped = ["transfer-encoding", *([] if edit is bytes else ["content-length"])]
        exchange.respond(response.status, {name: value for name, value in response.getheaders() if name not in dropped})
        for line in response:
            if cut_at and cut_at in line:
                return exchange.client.sendall(line[: line.index(cut_at) + len(cut_at)])
            exchange.client.sendall(edit(line))


def lose_response(exchange: Exchange) -> None:
    with exchange.ask_store() as response:
        response.read()


def hang(exchange: Exchange) -> None:
    exchange.client.recv(1)


def page(status: int, **headers: str) -> Treatment:
    return lambda exchange: exchange.respond(status, {"content-type": "text/html", **headers}, b"<html>Sorry</html>")


def problem(status: int, code: str, headers: dict[str, str] | None = None, **members: object) -> Treatment:
    body = {"type": f"/problems/{code}", "title": code, "status": status, "detail": "from the proxy", **members}
    head = {"content-type": "application/problem+json", **(headers or {})}
    return lambda exchange: exchange.respond(status, head, json.dumps(body).encode())


class Proxies:
    def __init__(self) -> None:
        self.script: deque[Treatment] = deque()
        self.otherwise: Treatment = forward
        self.seen: list[Exchange] = []
        self.errors: list[Exception] = []
        self._servers = [self._start(index) for index in range(len(cluster.URLS))]
        self.urls = [f"http://127.0.0.1:{server.server_port}" for server in self._servers]

    def _start(self, index: int) -> ThreadingHTTPServer:
        proxies = self

        class Handler(BaseHTTPRequestHandler):
            def serve(self) -> None:
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                exchange = Exchange(index, self.command, self.path, self.headers, body, self.connection)
                proxies.seen.append(exchange)
                treatment = proxies.script.popleft() if proxies.script else proxies.otherwise
                try:
                    treatment(exchange)
                except (OSError, HTTPException):
                    pass  # The client or the front end has gone.
                except Exception as error:
                    proxies.errors.append(error)

            do_GET = do_POST = do_PUT = do_PATCH = do_DELETE = serve

        server = ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        threading.Thread(target=server.serve_forever, args=(0.01,), daemon=True).start()
        return server

    def close(self) -> None:
        for server in self._servers:
            server.shutdown()
            server.server_close()
        # To a client, a treatment that has failed is only a lost response, and its scenario would pass.
        assert not self.errors and not self.script, f"not carried out: {self.errors} {self.script}"
