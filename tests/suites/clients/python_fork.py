"""A forked child has a copy of every lock, but only the thread that forked. So no thread of an ended call may be left.

These tests force a thread of the library into a lock just before a fork. The child then tries it without waiting.
"""

import ctypes
import os
import socket
import ssl
import threading
import time
import unittest
from collections.abc import Callable
from typing import Any
from unittest import mock

import httpx

import cluster
from catalog_store import Store
from catalog_store._threads import end_idle_threads

# How long a thread keeps its lock. A slow machine can only make a test miss the race, and not fail it.
HOLD_SECONDS = 0.5
NEVER = 3600


def holds_in_child(condition: Callable[[], object]) -> bool:
    child = os.fork()
    if child == 0:
        try:
            os._exit(0 if condition() else 1)
        finally:
            os._exit(2)
    return os.waitpid(child, 0)[1] == 0


class LockAtThreadExit:
    """A native lock that a thread takes after Python has finished with it, as OpenSSL's thread destructor does."""

    def __init__(self) -> None:
        self._libc = ctypes.CDLL(None)
        self._mutex = ctypes.create_string_buffer(64)
        address = ctypes.addressof(self._mutex)
        steps = [
            (self._libc.pthread_mutex_lock, address),
            (self._libc.usleep, int(HOLD_SECONDS * 1e6)),
            (self._libc.pthread_mutex_unlock, address),
        ]
        # The C library calls the destructors in the order of their keys, each with the thread's value.
        self._values = []
        for destructor, value in steps:
            key = ctypes.c_uint()
            assert self._libc.pthread_key_create(ctypes.byref(key), destructor) == 0
            self._values.append((key, ctypes.c_void_p(value)))

    def take_when_this_thread_ends(self) -> None:
        self.thread_id = threading.get_native_id()
        for key, value in self._values:
            assert self._libc.pthread_setspecific(key, value) == 0

    def is_free(self) -> bool:
        if self._libc.pthread_mutex_trylock(self._mutex) != 0:
            return False
        self._libc.pthread_mutex_unlock(self._mutex)
        return True


class Fork(unittest.TestCase):
    def store(self, urls: list[str], **options: Any) -> Store:
        if "http_client" not in options:
            options["ca"] = cluster.CA
        store = Store(urls, token=cluster.TOKEN, timeout=NEVER, **{"attempt_timeout": NEVER, **options})
        self.addCleanup(store.close)
        return store

    def own_client(self, on_request: Callable[[httpx.Request], None]) -> httpx.Client:
        tls = ssl.create_default_context(cafile=cluster.CA)
        client = httpx.Client(verify=tls, trust_env=False, event_hooks={"request": [on_request]})
        self.addCleanup(client.close)
        return client

    def silent_server(self) -> socket.socket:
        server = socket.create_server(("127.0.0.1", 0), backlog=0)
        self.addCleanup(server.close)
        return server

    def assert_first_attempt_leaves_its_lock(self, call: Callable[[Callable[..., None]], object]) -> None:
        """`call` gets a function that its attempts must call. The first stays in a lock until the call is over."""
        lock = threading.Lock()
        is_first = threading.Semaphore(1)
        is_locked = threading.Event()
        is_abandoned = threading.Event()

        def enter(*_: object) -> None:
            if not is_first.acquire(blocking=False):
                is_locked.wait()
                return
            with lock:
                is_locked.set()
                is_abandoned.wait()
                time.sleep(HOLD_SECONDS)

        call(enter)
        self.assertTrue(lock.locked())
        is_abandoned.set()
        self.assertTrue(holds_in_child(lambda: lock.acquire(blocking=False)), "the child would wait for ever")

    def test_no_attempt_is_in_a_tls_handshake(self) -> None:
        handshake = ssl.SSLSocket.do_handshake

        def call(enter: Callable[[], None]) -> None:
            def locked_handshake(connection: ssl.SSLSocket) -> None:
                enter()
                handshake(connection)

            with mock.patch("ssl.SSLSocket.do_handshake", locked_handshake):
                self.store(cluster.URLS).shop.get()

        self.assert_first_attempt_leaves_its_lock(call)

    def test_no_attempt_is_in_the_callers_http_client(self) -> None:
        self.assert_first_attempt_leaves_its_lock(
            lambda enter: self.store(cluster.URLS, http_client=self.own_client(enter)).shop.get()
        )

    def test_the_thread_of_the_winning_attempt_has_left_its_destructors(self) -> None:
        lock = LockAtThreadExit()
        client = self.own_client(lambda _: lock.take_when_this_thread_ends())
        self.store(cluster.URLS, http_client=client, hedge_after=NEVER).shop.get()
        end_idle_threads()
        while lock.is_free() and os.path.exists(f"/proc/self/task/{lock.thread_id}"):
            time.sleep(0.001)
        self.assertTrue(holds_in_child(lock.is_free), "the child would wait for ever")

    def test_a_fork_ends_the_idle_threads(self) -> None:
        threads: list[threading.Thread] = []
        client = self.own_client(lambda _: threads.append(threading.current_thread()))
        self.store(cluster.URLS, http_client=client, hedge_after=NEVER).shop.get()
        self.assertTrue(threads[-1].is_alive())
        self.assertTrue(holds_in_child(lambda: True))
        self.assertFalse(threads[-1].is_alive())

    def test_the_idle_thread_of_another_process_gets_no_attempt(self) -> None:
        threads: list[threading.Thread] = []
        client = self.own_client(lambda _: threads.append(threading.current_thread()))
        store = self.store(cluster.URLS, http_client=client, hedge_after=NEVER)
        store.shop.get()
        with mock.patch("os.getpid", return_value=-1):
            store.shop.get()
            end_idle_threads()
        self.assertIsNot(threads[0], threads[-1])

    def assert_fork_outlasts_the_attempt_at(self, url: str) -> None:
        """The call may take an hour, far longer than the test, so only its own timeout ends the attempt at `url`."""
        before = set(threading.enumerate())
        store = self.store([url, *cluster.URLS], attempt_timeout=2)
        store.shop.get()
        self.assertTrue(holds_in_child(lambda: store.shop.get() is not None))
        self.assertEqual(set(threading.enumerate()) - before, set())

    def test_an_attempt_that_waits_for_a_response_times_out(self) -> None:
        self.assert_fork_outlasts_the_attempt_at(f"http://127.0.0.1:{self.silent_server().getsockname()[1]}")

    def test_an_attempt_that_waits_in_a_handshake_times_out(self) -> None:
        self.assert_fork_outlasts_the_attempt_at(f"https://127.0.0.1:{self.silent_server().getsockname()[1]}")

    def test_an_attempt_that_waits_for_a_connection_times_out(self) -> None:
        address = self.silent_server().getsockname()
        # This fills the backlog, so the kernel drops further requests to connect.
        with socket.create_connection(address):
            self.assert_fork_outlasts_the_attempt_at(f"http://127.0.0.1:{address[1]}")
