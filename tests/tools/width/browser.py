"""Drives the page in Chromium by what a user sees: addresses, texts, and the labels of buttons."""

import json
import os
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Iterator
from contextlib import closing, contextmanager, suppress
from dataclasses import dataclass
from pathlib import Path
from typing import Any

from .api import Api, Json
from .link import Link
from .stopwatch import Stopwatch

# Chromium has no sandbox for root, and its own extensions and interface would take processor time from the store.
ARGUMENTS = """--headless=new --no-sandbox --disable-gpu --disable-dev-shm-usage --no-first-run --window-size=1280,860
    --disable-background-networking --disable-extensions --disable-component-update --no-proxy-server
    --disable-component-extensions-with-background-pages""".split()
FEATURES_OFF = """WebUIOmniboxPopup WebUIOmniboxAimPopup PreloadTopChromeWebUI InitialWebUI WebUIReloadButton
    SpareRendererForSitePerProcess OptimizationHints MediaRouter Translate BackForwardCache""".split()
# Gives up after a second, because the driver takes no other command meanwhile.
WAIT = """
    const done = arguments[0];
    const end = performance.now() + 1000;
    const look = () => {
      const found = CONDITION;
      if (found || performance.now() > end) done(found || null);
      else setTimeout(look, 5);
    };
    look();
"""


@dataclass
class Browser:
    driver: Api
    session: str
    downloads: Path

    def command(self, path: str, **body: Any) -> Any:
        return self.driver.request("POST", f"/session/{self.session}/{path}", json=body).json()["value"]

    def devtools(self, name: str, **parameters: Any) -> None:
        self.command("goog/cdp/execute", cmd=name, params=parameters)


@dataclass
class Page:
    browser: Browser
    link: Link
    stopwatch: Stopwatch

    def until(self, condition: str) -> Any:
        """Returns the value of a JavaScript expression, once it is truthy."""
        while True:
            try:
                found = self.browser.command("execute/async", script=WAIT.replace("CONDITION", condition), args=[])
            except RuntimeError as error:
                # A navigation ends the scripts of the previous document.
                if "unloaded" not in str(error) and "script timeout" not in str(error):
                    raise
            else:
                if found:
                    return found

    def run(self, script: str) -> Any:
        return self.browser.command("execute/sync", script=script, args=[])

    def open(self, address: str) -> None:
        self.browser.command("url", url=f"{self.link.url}/#{address}")

    def leave(self) -> None:
        """Ends the page's polling and streams, which would count as the traffic of the next operation."""
        self.run("try { localStorage.clear(); } catch {}")
        self.browser.command("url", url="about:blank")
        self.until("location.href === 'about:blank'")

    def forget_files(self) -> None:
        self.browser.devtools("Network.clearBrowserCache")

    def visit(self, address: str, text: str) -> None:
        self.open(f"admin/{address}")
        self.sees(text)

    def go(self, address: str, text: str) -> str:
        """Times the way to `text` from another screen of the Admin view, which reads little."""
        self.open("admin/webhooks")
        self.until("document.querySelector('#admin-title') && !document.querySelector('.panel[aria-busy]')")
        self.stopwatch.start()
        self.run(f"location.hash = {json.dumps(f'#admin/{address}')}")
        return self.sees(text)

    def sees(self, text: str, within: str = "#admin-view") -> str:
        """Waits for a text, and returns all that is shown beside it."""
        element = f"document.querySelector({json.dumps(within)})"
        return str(self.until(f"{element}?.textContent.includes({json.dumps(text)}) && {element}.innerText"))

    def button(self, label: str) -> str:
        """Waits for a button whose label begins with `label`, and returns the expression that finds it."""
        buttons = "[...(document.querySelector('dialog[open]') ?? document).querySelectorAll('button')]"
        matches = f"(one) => one.textContent.trim().startsWith({json.dumps(label)}) && one.offsetParent"
        found = f"{buttons}.find({matches})"
        self.until(f"Boolean({found})")
        return found

    def press(self, label: str) -> None:
        self.run(f"{self.button(label)}.click()")

    def fill(self, name: str, value: str) -> None:
        field = f"document.querySelector('.admin [name={name}]')"
        self.until(f"Boolean({field})")
        self.run(f"{field}.value = {json.dumps(value)}; {field}.dispatchEvent(new Event('change', {{bubbles: true}}))")

    def save(self) -> None:
        """Times the open dialog, from its submission until it has closed."""
        submit = "document.querySelector('dialog[open] [type=submit]')"
        self.until(f"Boolean({submit})")
        self.stopwatch.start()
        self.run(f"{submit}.click()")
        self.until("!document.querySelector('dialog[open]')")

    def choose_file(self, path: str) -> None:
        element: Json = self.until("document.querySelector('.admin input[type=file]')")
        self.browser.command(f"element/{next(iter(element.values()))}/value", text=path)

    def download(self, label: str) -> bytes:
        """Presses a button, and stops the time when the browser has saved the file."""
        for old in self.browser.downloads.iterdir():
            old.unlink()
        self.press(label)
        while not (files := [file for file in self.browser.downloads.glob("*.csv") if file.stat().st_size]):
            time.sleep(0.01)
        self.stopwatch.stop()
        return files[0].read_bytes()


@contextmanager
def start_driver(folder: str) -> Iterator[str]:
    with socket.create_server(("127.0.0.1", 0)) as free:
        port = free.getsockname()[1]
    command = ["chromedriver", f"--port={port}"]
    pipes: Json = {"stdin": subprocess.DEVNULL, "stdout": subprocess.PIPE, "stderr": subprocess.DEVNULL}
    # A killed browser leaves its temporary files behind.
    environment = {**os.environ, "TMPDIR": folder}
    with subprocess.Popen(command, env=environment, text=True, start_new_session=True, **pipes) as driver:
        try:
            assert driver.stdout
            if not any("successfully on port" in line for line in driver.stdout):
                raise RuntimeError("chromedriver has not started")
            yield f"http://127.0.0.1:{port}"
        finally:
            with suppress(ProcessLookupError):
                os.killpg(driver.pid, signal.SIGKILL)


@contextmanager
def open_browser() -> Iterator[Browser]:
    with tempfile.TemporaryDirectory(ignore_cleanup_errors=True) as folder, start_driver(folder) as url:
        arguments = [*ARGUMENTS, f"--disable-features={','.join(FEATURES_OFF)}", f"--user-data-dir={folder}/profile"]
        wanted = {"pageLoadStrategy": "none", "goog:chromeOptions": {"args": arguments}}
        with closing(Api(url)) as driver:
            session = driver.send("POST", "/session", {"capabilities": {"alwaysMatch": wanted}})["value"]["sessionId"]
            browser = Browser(driver, session, Path(folder, "downloads"))
            browser.downloads.mkdir()
            browser.devtools("Browser.setDownloadBehavior", behavior="allow", downloadPath=str(browser.downloads))
            yield browser
