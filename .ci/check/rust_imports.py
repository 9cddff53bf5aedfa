"""Finds which Rust files of a package import which others.

An import counts for the file that defines the name, whatever re-exports it. A module and the files in its folder
are one unit, so a file may use the module that it is part of. Tests are left out.
"""

import re
from collections.abc import Iterator
from pathlib import Path

Module = tuple[str, ...]

TEST_FILE = re.compile(r"tests?\b|testing|fuzz|golden|suite|fake")
COMMENT_OR_STRING = re.compile(r'//[^\n]*|\'\\?"\'|r#".*?"#|"(?:\\.|[^"\\])*"', re.DOTALL)
TEST_MODULE = re.compile(r"^#\[cfg\(test\)\]\n(?:pub\S* )?mod \w+ \{.*", re.DOTALL | re.MULTILINE)
USE = re.compile(r"\buse ([^;]+);")
DEFINITION = r"\b(?:struct|enum|trait|type|fn|const|static|macro_rules!) {}\b"


def leaves(tree: str) -> Iterator[tuple[Module, str]]:
    """Each path in the tree of a `use`, and the name that it gets."""
    prefixes: list[Module] = [()]
    for text, end in re.findall(r"([^{},]*)([{},]|$)", tree):
        text, _, alias = text.strip().partition(" as ")
        path = prefixes[-1] + tuple(part for part in text.split("::") if part)
        if end == "{":
            prefixes.append(path)
            continue
        if text:
            path = path[:-1] if text == "self" else path
            yield path, alias or path[-1]
        if end == "}":
            prefixes.pop()


class Crate:
    """The source files of one package, by module."""

    def __init__(self, source: Path) -> None:
        self.files: dict[Module, Path] = {}
        for file in sorted(source.rglob("*.rs")):
            name = file.relative_to(source).with_suffix("")
            if not TEST_FILE.search(str(name)):
                self.files.setdefault(() if str(name) in ("lib", "main") else name.parts, file)
        self.code = {
            module: TEST_MODULE.sub("", COMMENT_OR_STRING.sub("", file.read_text()))
            for module, file in self.files.items()
        }
        self.uses = {
            module: [leaf for tree in USE.findall(code) for leaf in leaves(tree)] for module, code in self.code.items()
        }

    def resolve(self, module: Module, path: Module) -> Module | None:
        """The module that defines what `path` names inside `module`; `None` for something of another crate."""
        if not path:
            return module
        first, rest = path[0], path[1:]
        inner = {"crate": (), "super": module[:-1], "self": module}.get(first, (*module, first))
        if inner in self.files:
            return self.resolve(inner, rest)
        if self.defines(module, first):
            return module
        for used, name in self.uses[module]:
            if name == first and used[0] != first:
                return self.resolve(module, used + rest)
        globs = ((*module, used[-2]) for used, name in self.uses[module] if name == "*")
        return next((child for child in globs if child in self.files and self.defines(child, first)), None)

    def defines(self, module: Module, name: str) -> bool:
        return re.search(DEFINITION.format(re.escape(name)), self.code[module]) is not None

    def imports(self, module: Module) -> set[Module]:
        inline = re.findall(r"\b[a-z_]\w*(?:::\w+)+", USE.sub("", self.code[module]))
        paths = [path for path, _ in self.uses[module]] + [tuple(path.split("::")) for path in inline]
        found = (self.resolve(module, path) for path in paths)
        return {other for other in found if other is not None and other != module[: len(other)]}
