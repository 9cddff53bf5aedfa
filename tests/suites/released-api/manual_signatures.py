"""Fails if the table of methods in docs/developer/libraries.md differs from the Python or the JavaScript library."""

import re
import sys
from collections import defaultdict
from collections.abc import Iterable, Iterator
from dataclasses import dataclass, field
from pathlib import Path

import javascript_names
import python_names

ROOT = Path(__file__).resolve().parents[3]
# The table's introduction explains `key`, and the manual describes the others elsewhere.
UNLISTED_OPTIONS = {"key?", "signal?", "timeout?"}
UNLISTED_METHODS = {"__aenter__", "__aexit__", "__enter__", "__exit__", "__init__", "close", "with_timeout"}


@dataclass
class Signature:
    """The arguments of a method. A name that ends in `?` is optional."""

    by_position: list[str] = field(default_factory=list)
    by_name: set[str] = field(default_factory=set)
    has_more: bool = False


def shown() -> Iterator[tuple[str, Signature]]:
    section = (ROOT / "docs/developer/libraries.md").read_text().split("\n## Methods\n")[1].split("\n#")[0]
    group = ""
    for first, methods in re.findall(r"^\|(.*?)\|(.*?)\|", section, re.M):
        if first.strip():
            group = "".join(f"{name}." for name in re.findall(r"`(\w+)`", first))
        for method, text in re.findall(r"`(\w+)\((.*?)\)`", methods):
            before, _, after = re.sub(r"\[(\w+)\]", r"\1?", text).partition("*")
            by_position, by_name = (re.findall(r"\w+\??", part) for part in (before, after))
            yield group + method, Signature(by_position, set(by_name), "…" in text)


def by_owner(names: Iterable[tuple[str, str]]) -> dict[str, list[str]]:
    owners = defaultdict(list)
    for owner, name in names:
        owners[owner].append(name)
    return owners


def python(owners: dict[str, list[str]], client: str) -> Iterator[tuple[str, Signature]]:
    groups = {name for name in owners[client] if f"{client}.{name}" in owners}
    methods = [f"{group}.{name}" for group in groups for name in owners[f"{client}.{group}"]]
    for method in {*methods, *owners[client]} - groups - UNLISTED_METHODS:
        names = [name for name in owners[f"{client}.{method}()"] if name != "async"]
        by_position = [name.partition("=")[2] for name in names if "=" in name]
        yield method, Signature(by_position, {name for name in names if "=" not in name})


def javascript(owners: dict[str, list[str]], method: str, count: int) -> Signature:
    """Reads the declaration of a method, whose options must follow `count` arguments. Those have no names."""
    owner = "Store." + re.sub(r"_(.)", lambda letter: letter[1].upper(), method) + "()"
    if method == "webhooks.verify":
        owner = "verifyWebhook()"  # Its declaration takes the parameters of this function.
    parameters = [name for name in owners[owner] if "=" not in name]
    if len(parameters) != count + 1:
        return Signature([f"{len(parameters)} arguments, including the options"])
    kinds = [name.partition("=")[2] for name in owners[owner] if name.startswith(f"{count}=")]
    options = [name for one in [f"{owner}.{count}", *(f"Types.{kind}" for kind in kinds)] for name in owners[one]]
    by_name = {re.sub(r"^from\b", "from_", name) for name in options if "=" not in name}
    return Signature(["?" * name.endswith("?") for name in parameters[:count]], by_name)


def differences(manual: Signature, real: Signature) -> Iterator[str]:
    if manual.by_position != real.by_position:
        yield f"takes {real.by_position} by position"
    yield from (f"has no option {name}" for name in manual.by_name - real.by_name)
    others = real.by_name - manual.by_name - UNLISTED_OPTIONS
    yield from (f"needs {name}" for name in others if not name.endswith("?"))
    if bool(others) != manual.has_more:
        yield f"has {sorted(others)} in place of …"


def faults() -> Iterator[str]:
    manual = dict(shown())
    in_python, in_javascript = by_owner(python_names.names(ROOT)), by_owner(javascript_names.names(ROOT))
    for client in ("Store", "AsyncStore"):
        real = dict(python(in_python, client))
        yield from (f"{client}.{method} is not both in the table and the library" for method in manual.keys() ^ real)
        for method in manual.keys() & real:
            yield from (f"{client}.{method} {why}" for why in differences(manual[method], real[method]))
    for method, signature in manual.items():
        unnamed = ["?" * name.endswith("?") for name in signature.by_position]
        declared = javascript(in_javascript, method, len(unnamed))
        for why in differences(Signature(unnamed, signature.by_name, signature.has_more), declared):
            yield f"in JavaScript, {method} {why}"


if __name__ == "__main__":
    if found := sorted(faults()):
        sys.exit("\n".join(["correct the table of methods in docs/developer/libraries.md (? means optional):", *found]))
