"""Finds and runs `cluster-config dev`."""

import importlib
import importlib.util
import os
import selectors
import shutil
import subprocess
import sys
import tempfile
import time

HOW_TO_INSTALL = (
    "Install the store's wheel catalog-store-server, its Debian package or its tarball (docs/developer/testing.md). Or "
    "run `make build` in a clone of catalog-store, and set CATALOG_STORE_BIN to its folder run/built. The programs "
    "need Linux."
)


class DevStoreError(RuntimeError):
    """The dev store cannot be started."""


def _programs_of_wheel() -> str:
    """The folder of the programs in the package catalog-store-server, or "" if it is not installed."""
    if importlib.util.find_spec("catalog_store_server") is None:
        return ""
    return str(importlib.import_module("catalog_store_server").PROGRAMS)


class DevProcess:
    def __init__(self, programs: str | os.PathLike[str] | None, arguments: list[str]) -> None:
        folder = os.fspath(programs or os.environ.get("CATALOG_STORE_BIN") or _programs_of_wheel())
        program = shutil.which("cluster-config", path=folder or None)
        if program is None:
            raise DevStoreError(f"the program cluster-config is not in {folder or 'PATH'}. {HOW_TO_INSTALL}")
        # Standard error goes to a file, because an unread pipe would fill up and block the child process.
        self._errors = tempfile.TemporaryFile()
        command = [program, "dev", *arguments]
        self._child = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self._errors)

    def read_lines(self, count: int, timeout: float) -> list[str]:
        """Returns the first `count` lines of the process's output, or stops the process and raises if they do not come.
        """
        try:
            output = self._read(count, timeout)
        except BaseException:
            self._end()
            raise
        if output is not None and output.count(b"\n") >= count:
            return output.decode().splitlines()[:count]
        errors = self._end().strip()
        what = f"does not serve after {timeout:g} s" if output is None else "has not started"
        raise DevStoreError(f"the dev store {what}: {errors}")

    def close(self) -> None:
        """Stops the process, and copies its warnings to standard error, which test runners show for a failed test."""
        sys.stderr.write(self._end())

    def _read(self, count: int, timeout: float) -> bytes | None:
        """Reads standard output until it has `count` lines or ends. Returns None on timeout."""
        assert self._child.stdout is not None
        end = time.monotonic() + timeout
        output = b""
        with selectors.DefaultSelector() as selector:
            selector.register(self._child.stdout, selectors.EVENT_READ)
            while output.count(b"\n") < count:
                if not selector.select(end - time.monotonic()):
                    return None
                chunk = os.read(self._child.stdout.fileno(), 4096)
                if not chunk:
                    break
                output += chunk
        return output

    def _end(self) -> str:
        """Stops the process, and returns what the process wrote to standard error."""
        if self._errors.closed:
            return ""
        self._child.terminate()
        self._child.communicate()
        with self._errors as errors:
            errors.seek(0)
            return errors.read().decode(errors="replace")
