"""Runs the programs and sessions that the manual shows for the libraries."""

import doctest
import re
import shutil
import sys
import tempfile
import unittest
from pathlib import Path

import cluster
from cluster import ROOT, run


def blocks(page: str, language: str) -> list[str]:
    text = (ROOT / page).read_text().replace("http://127.0.0.1:35303", cluster.URLS[0])
    found: list[str] = re.findall(rf"^```{language}\n(.*?)^```", text, re.MULTILINE | re.DOTALL)
    assert found, f"{page} has no {language}"
    return found


class Pages(unittest.TestCase):
    def assert_prints_its_comments(self, program: str, *command: str | Path) -> None:
        expected = re.findall(r"(?:#|//) prints (.*)", program)
        self.assertTrue(expected)
        self.assertEqual(run(*command).splitlines(), expected)

    def test_the_guide_to_an_existing_shop(self) -> None:
        page = "docs/guides/existing-shop.md"
        session = doctest.DocTestParser().get_doctest("\n".join(blocks(page, "pycon")), {}, page, page, 0)
        report: list[str] = []
        result = doctest.DocTestRunner(verbose=False, optionflags=doctest.ELLIPSIS).run(session, out=report.append)
        self.assertEqual(result.failed, 0, "".join(report))
        self.assertGreater(result.attempted, 20)

    def test_the_python_programs(self) -> None:
        for page in ("README.md", "docs/libraries.md"):
            program = "".join(blocks(page, "python"))
            self.assert_prints_its_comments(program, sys.executable, "-c", program)

    def test_the_javascript_program(self) -> None:
        folder = Path(tempfile.mkdtemp(prefix="catalog-pages-"))
        self.addCleanup(shutil.rmtree, folder)
        shutil.copytree(ROOT / "frontend/clients/javascript", folder / "node_modules/catalog-store")
        program = "".join(blocks("docs/libraries.md", "js"))
        (folder / "main.mjs").write_text(program)
        self.assert_prints_its_comments(program, "node", folder / "main.mjs")
