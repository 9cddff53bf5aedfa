"""Calls the Python or the JavaScript library. Each runs in a process of its own, which times the calls."""

import json
import os
import sys
from dataclasses import asdict, dataclass, field
from pathlib import Path
from subprocess import PIPE, Popen
from typing import Any

from .stopwatch import Stopwatch

HERE = Path(__file__).parent


@dataclass(frozen=True)
class Call:
    """A method by its name in Python. Of an iterator, or of the field `counted`, only the length is returned."""

    method: str
    arguments: list[Any] = field(default_factory=list)
    options: dict[str, Any] = field(default_factory=dict)
    counted: str | None = None


class Library:
    def __init__(self, language: str, libraries: Path, urls: list[str]) -> None:
        if language == "javascript":
            self._command = ["node", str(HERE / "caller.mjs"), (libraries / "javascript/index.js").as_uri(), *urls]
        else:
            self._command = [sys.executable, "-m", "width.caller", *urls]
        self._environment = {**os.environ, "PYTHONPATH": f"{libraries / 'python'}:{os.environ['PYTHONPATH']}"}
        self._process: Popen[str] | None = None

    def call(self, call: Call, stopwatch: Stopwatch) -> object:
        try:
            if self._process is None:
                self._process = Popen(self._command, stdin=PIPE, stdout=PIPE, text=True, env=self._environment)
                # The first call loads modules and opens a connection.
                self._exchange(Call("shop.get"))
            stopwatch.start()
            answer = self._exchange(call)
        except BaseException:
            self.close()
            raise
        stopwatch.stop(answer["seconds"])
        return answer["result"]

    def _exchange(self, call: Call) -> Any:
        assert self._process and self._process.stdin and self._process.stdout
        print(json.dumps(asdict(call)), file=self._process.stdin, flush=True)
        line = self._process.stdout.readline()
        if not line:
            raise RuntimeError("the library has failed: see its message above")
        return json.loads(line)

    def close(self) -> None:
        if self._process is not None:
            self._process.kill()
            self._process.communicate()
            self._process = None
