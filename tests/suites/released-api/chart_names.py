"""The values of the Helm chart: those with a default, and the types and choices that its schema accepts."""

import json
import re
from collections.abc import Iterator
from pathlib import Path
from typing import Any


def accepted(owner: str, schema: dict[str, Any]) -> Iterator[tuple[str, str]]:
    for name, value in schema.get("properties", {}).items():
        for suffix, node in ("", value), ("[]", value.get("items", {})), (".*", value.get("additionalProperties")):
            if isinstance(node, dict):
                kinds = node.get("type", [])
                choices = [*([kinds] if isinstance(kinds, str) else kinds), *node.get("enum", [])]
                yield from ((owner, f"{name}{suffix}={choice}") for choice in choices)
        yield from accepted(f"{owner}.{name}", value)


def defaults(text: str) -> Iterator[tuple[str, str]]:
    """The keys of `values.yaml`, in blocks and in braces. Python has no YAML parser of its own."""
    path: list[str] = []
    for indent, key, value in re.findall(r"^( *)(\w+):(.*)", text, re.MULTILINE):
        path[len(indent) // 2 :] = [key]
        yield ".".join(["defaults", *path[:-1]]), key
        yield from ((".".join(["defaults", *path]), inner) for inner in re.findall(r"[{,] ?(\w+):", value))


def names(root: Path) -> Iterator[tuple[str, str]]:
    yield from accepted("schema", json.loads((root / "deploy/helm/values.schema.json").read_text()))
    yield from defaults((root / "deploy/helm/values.yaml").read_text())
