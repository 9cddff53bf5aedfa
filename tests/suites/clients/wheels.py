"""The packages of `make dist`, made of the programs under test, and installed as "Test your shop" says."""

import os
import platform
import shutil
import subprocess
import sys
import tarfile
import tempfile
import unittest
import zipfile
from pathlib import Path

from cluster import ROOT, run
from packages import CLIENTS, VERSION


class Wheels(unittest.TestCase):
    def test_they_need_nothing_else_and_put_two_programs_in_path(self) -> None:
        folder = Path(tempfile.mkdtemp(prefix="catalog wheels "))
        self.addCleanup(shutil.rmtree, folder)
        vendor, venv, shop = folder / "vendor", folder / "venv", folder / "shop"
        environment = {**os.environ, "FOR_TEST_HOST": "yes"}
        run(ROOT / ".ci/build/wheel", environment.pop("CATALOG_STORE_BIN"), vendor, env=environment)
        run(ROOT / ".ci/build/libraries", vendor)
        self.assertEqual(run("sh", "-c", "sha256sum --check *.sha256", cwd=vendor).count("OK\n"), 6)
        [wheel] = vendor.glob(f"catalog_store_server-{VERSION}-py3-none-*linux*_{platform.machine()}.whl")

        # The library's dependencies, pytest and pip come from outside the virtual environment.
        paths = [path for path in os.environ["PYTHONPATH"].split(":") if not path.startswith(str(CLIENTS))]
        environment["PYTHONPATH"] = ":".join(paths)
        run(sys.executable, "-m", "venv", "--without-pip", venv)
        python = str(venv / "bin/python")
        before = set(os.listdir(venv / "bin"))
        pip = [sys.executable, "-m", "pip", "--python", python, "install", "--disable-pip-version-check", "--no-index"]
        [library] = vendor.glob("catalog_store-*.whl")
        with zipfile.ZipFile(library) as files:
            metadata = files.read(f"catalog_store-{VERSION}.dist-info/METADATA").decode()
        self.assertNotIn("Requires-Dist: catalog", metadata, "pip would look for that name in a public index")
        run(*pip, library, wheel, env=environment)
        self.assertEqual(set(os.listdir(venv / "bin")) - before, {"cluster-config", "catalogctl"}, wheel)

        # The fixture finds the wheel although the environment is not activated.
        shutil.copytree(ROOT / "docs/checkout", shop, ignore=shutil.ignore_patterns("node_modules"))
        self.assertIn("5 passed", run(python, "-m", "pytest", cwd=shop, env=environment))

        environment["PATH"] = f"{venv}/bin:{os.environ['PATH']}"
        self.assertIn(VERSION, run("catalogctl", "--version", env=environment))
        refusal = subprocess.run(["catalogctl", "--no-such-option"], env=environment, capture_output=True, text=True)
        self.assertEqual((refusal.returncode, "Usage: catalogctl " in refusal.stderr), (2, True), refusal)

        installed = shop / "node_modules/catalog-store"
        installed.mkdir(parents=True)
        run("tar", "--strip-components=1", "-xzf", vendor / f"catalog-store-{VERSION}.tgz", "-C", installed)
        self.assertEqual(sorted(os.listdir(installed)), sorted(os.listdir(CLIENTS / "javascript")))
        self.assertRegex(run("node", "shop.test.js", cwd=shop, env=environment), r"pass 5\n")

        with tarfile.open(vendor / f"catalog_store_oscar-{VERSION}.tar.gz") as sources:
            migration = f"catalog_store_oscar-{VERSION}/catalog_store_oscar/migrations/0001_initial.py"
            self.assertIn(migration, sources.getnames())
