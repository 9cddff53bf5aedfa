"""The packages install, are of this version, and have the types of this store."""

import json
import os
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import cluster
from cluster import ROOT, run

CLIENTS = ROOT / "frontend/clients"
VERSION = re.findall(r'^version = "(.*)"', (ROOT / "Cargo.toml").read_text(), re.MULTILINE)[0]
# The dependencies and the build backend are on PYTHONPATH, so nothing is downloaded.
OFFLINE = ["--quiet", "--disable-pip-version-check", "--no-index", "--no-deps", "--no-build-isolation"]


class Packages(unittest.TestCase):
    def setUp(self) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="catalog-packages-"))
        self.addCleanup(shutil.rmtree, self.folder)

    def test_generated_files_match_the_openapi_document(self) -> None:
        document, api = self.folder / "openapi.json", cluster.send("GET", "/openapi.json")
        document.write_text(json.dumps(api))
        run(sys.executable, CLIENTS / "codegen.py", "--check", document)
        api["components"]["schemas"]["Order"]["properties"]["gift"] = {"type": "boolean"}
        wrapping = {"name": "wrapping", "in": "query", "schema": {"type": "string"}}
        api["paths"]["/v1/orders"]["get"]["parameters"].append(wrapping)
        document.write_text(json.dumps(api))
        differences = [
            r"\+    gift: bool \| None",
            r'_selectors\.py.*"wrapping"\}',
            r'selectors\.js.*"wrapping"\]',
            r"\+  gift\?: boolean",
            r"admin/types\.js.*\+ \* @property \{boolean\} \[gift\]",
        ]
        with self.assertRaisesRegex(AssertionError, "(?s)" + ".*".join(differences)):
            run(sys.executable, CLIENTS / "codegen.py", "--check", document)

    def test_pip_installs_from_the_clone_and_from_a_wheel(self) -> None:
        pip = [sys.executable, "-m", "pip"]
        run(*pip, "wheel", *OFFLINE, "--wheel-dir", self.folder, CLIENTS / "python")
        wheel = self.folder / f"catalog_store-{VERSION}-py3-none-any.whl"
        dependencies = [path for path in os.environ["PYTHONPATH"].split(":") if not path.startswith(str(CLIENTS))]
        program = "import catalog_store as c, sys;"
        program += "print(c.__file__, c.__version__, c.Store(sys.argv[1]).items.get(4).cost)"
        for name, sources in [("clone", [CLIENTS / "python", CLIENTS / "oscar"]), ("wheel", [wheel])]:
            target = self.folder / name
            run(*pip, "install", *OFFLINE, "--target", target, *sources)
            environment = {**os.environ, "PYTHONPATH": ":".join([str(target), *dependencies])}
            printed = run(sys.executable, "-c", program, cluster.URLS[0], env=environment)
            self.assertEqual(printed, f"{target}/catalog_store/__init__.py {VERSION} 2\n")
            self.assertTrue((target / "catalog_store/py.typed").exists())
            licences = [file.read_text() for file in target.glob("*.dist-info/licenses/LICENSE")]
            self.assertEqual(licences, [(ROOT / "LICENSE").read_text()] * len(sources))
        self.assertTrue((self.folder / f"clone/catalog_store_oscar-{VERSION}.dist-info").exists())
        self.assertTrue((self.folder / "clone/catalog_store_oscar/migrations/0001_initial.py").exists())

    def test_the_javascript_package_installs_from_its_folder(self) -> None:
        source, installed = CLIENTS / "javascript", self.folder / "node_modules/catalog-store"
        (self.folder / "package.json").write_text('{"type": "module"}')
        if shutil.which("npm"):
            offline = ["--offline", "--no-audit", "--no-fund", "--no-update-notifier", f"--cache={self.folder}/cache"]
            run("npm", "install", "--install-links", *offline, source, cwd=self.folder)
        else:  # Debian's Node.js comes without npm, and the manual says to copy the folder then.
            shutil.copytree(source, installed)
        program = 'import { Store, VERSION } from "catalog-store";'
        program += "console.log(VERSION, (await new Store(process.argv[2]).items.get(4)).cost);"
        (self.folder / "main.js").write_text(program)
        self.assertEqual(run("node", self.folder / "main.js", cluster.URLS[0]), f"{VERSION} 2\n")
        manifest = json.loads((installed / "package.json").read_text())
        self.assertEqual(manifest["version"], VERSION)
        self.assertEqual({file.name for file in installed.iterdir()}, {file.name for file in source.iterdir()})
