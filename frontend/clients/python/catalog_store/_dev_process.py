"""Finds and runs `cluster-config dev`."""

import os
import selectors
import shutil
import subprocess
import sys
import tempfile
import time

HOW_TO_INSTALL = (
    "Install the store's Debian package or tarball (docs/operations/install.md). Or run `make build` in a clone of "
    "catalog-store, and set CATALOG_STORE_BIN to its folder run/built. The programs need Linux."
)


class DevStoreError(RuntimeError):
    """The dev store cannot be started."""


class DevProcess:
    def __init__(self, programs: str | os.PathLike[str] | None, arguments: list[str]) -> None:
        folder = os.fspath(programs or os.environ.get("CATALOG_STORE_BIN", ""))
        program = shutil.which("cluster-config", path=folder or None)
        if program is None:
            raise DevStoreError(f"the program cluster-config is not in {folder or 'PATH'}. {HOW_TO_INSTALL}")
        # A pipe that nobody reads would fill up.
        self._errors = tempfile.TemporaryFile()
        command = [program, "dev", *arguments]
        self._child = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=self._errors)

    def read_lines(self, count: int, timeout: float) -> list[str]:
        """The first lines of its output. If they do not come, it is ended."""
        try:
            output = self._read(count, timeout)
        except BaseException:
            self._end()
            raise
        if output is not None and output.count(b"\n") >= count:
            return output.decode().splitlines()[:count]
        errors = self._end().strip()
        if "unrecognized subcommand" in errors:
            errors = f"{errors.splitlines()[0]}. These programs are older than this library. {HOW_TO_INSTALL}"
        what = f"does not serve after {timeout:g} s" if output is None else "has not started"
        raise DevStoreError(f"the dev store {what}: {errors}")

    def close(self) -> None:
        """Passes the servers' warnings on, which a test runner shows if the test has failed."""
        sys.stderr.write(self._end())

    def _read(self, count: int, timeout: float) -> bytes | None:
        """None after the timeout."""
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
        """Returns what it has written to standard error."""
        if self._errors.closed:
            return ""
        self._child.terminate()
        self._child.communicate()
        with self._errors as errors:
            errors.seek(0)
            return errors.read().decode(errors="replace")
