"""Generates a Go client by the manual's command, and runs the manual's program with it."""

import os
import re
import shutil
import tempfile
import unittest
from pathlib import Path

import cluster
from cluster import ROOT, run

# Above 32 bits.
COST = 5_000_000_000


class GoClient(unittest.TestCase):
    def test_it_has_all_operations_and_sells(self) -> None:
        go_path = Path(tempfile.mkdtemp(prefix="catalog-go-"))
        self.addCleanup(shutil.rmtree, go_path)
        module = go_path / "src/shop"
        shutil.copytree(ROOT / "docs/go-client", module)
        page = (ROOT / "docs/developer/other-languages.md").read_text()
        page = page.replace("http://127.0.0.1:35303", cluster.URLS[0])
        [command] = re.findall(r"^```sh\n(.*?)^```", page, re.MULTILINE | re.DOTALL)
        scripts = [f"{folder}/bin" for folder in os.environ["PYTHONPATH"].split(":")]
        environment = {**os.environ, "PATH": ":".join([*scripts, os.environ["PATH"]])}
        run("sh", "-c", command, cwd=module, env=environment)

        code = "".join(file.read_text() for file in module.glob("store/api_*.go"))
        paths = cluster.send("GET", "/openapi.json")["paths"]
        names = [operation["operationId"] for path in paths.values() for operation in path.values()]
        self.assertEqual([name for name in names if f"APIService) {name[0].upper()}{name[1:]}(" not in code], [])

        self.assertNotIn("DisallowUnknownFields", (module / "store/model_order.go").read_text())

        # Without modules, Go takes the imported one from Debian's package, and downloads nothing.
        environment |= {"GO111MODULE": "off", "GOPATH": f"{go_path}:/usr/share/gocode", "STORE": cluster.URLS[0]}
        cluster.send("PATCH", "/v1/items/1", {"cost": COST})
        printed = run("go", "run", ".", cwd=module, env=environment)
        expected = [f"placed for {3 * COST}", f"returned {COST}", "reported #1042", f"net sales {4 * COST}"]
        self.assertEqual(printed.splitlines(), expected)
