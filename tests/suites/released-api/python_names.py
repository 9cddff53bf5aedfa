"""The public names of the Python library, as a program that imports it finds them."""

import importlib
import inspect
import pkgutil
import sys
from collections.abc import Iterator
from pathlib import Path
from typing import Any, get_args, get_origin, get_type_hints

PACKAGE = "catalog_store"
SPECIAL_METHODS = {"__init__", "__enter__", "__exit__", "__aenter__", "__aexit__"}


def is_ours(value: object) -> bool:
    return str(getattr(value, "__module__", "")).startswith(PACKAGE)


def is_form(hint: object, name: str) -> bool:
    """Whether it is `Required[...]` or the like, from either `typing` or `typing_extensions`."""
    return str(get_origin(hint)).endswith(f".{name}")


def fields(kind: type) -> Iterator[str]:
    is_total = getattr(kind, "__total__", True)
    for name, hint in get_type_hints(kind, include_extras=True).items():
        if not name.startswith("_"):
            is_required = is_form(hint, "Required") or is_total and not is_form(hint, "NotRequired")
            yield name if is_required else f"{name}?"


def signature(function: Any) -> Iterator[str]:
    """A parameter that can be passed by position appears with its index."""
    if inspect.iscoroutinefunction(function) or inspect.isasyncgenfunction(function):
        yield "async"
    parameters = [one for one in inspect.signature(function, eval_str=True).parameters.values() if one.name != "self"]
    for index, one in enumerate(parameters):
        optional = "" if one.default is one.empty else "?"
        if is_form(one.annotation, "Unpack"):
            yield from fields(get_args(one.annotation)[0])
        elif one.kind is one.POSITIONAL_OR_KEYWORD:
            yield f"{index}={one.name}{optional}"
        elif one.kind is one.KEYWORD_ONLY:
            yield one.name + optional


def members(owner: str, kind: type, base: type | None = None) -> Iterator[tuple[str, str]]:
    """The fields and methods of a class, except the methods that it inherits from `base`."""
    yield from ((owner, name) for name in fields(kind))
    for name, member in inspect.getmembers(kind):
        is_public = not name.startswith("_") or name in SPECIAL_METHODS
        if is_public and is_ours(member) and member is not getattr(base, name, None):
            yield owner, name
            yield from ((f"{owner}.{name}()", part) for part in signature(member))


def attributes(owner: str, instance: object) -> Iterator[tuple[str, str]]:
    for name, value in vars(instance).items():
        if not name.startswith("_"):
            yield owner, name
            if is_ours(value) and not isinstance(value, dict):
                # Only the library constructs these.
                yield from (pair for pair in members(f"{owner}.{name}", type(value)) if "__init__" not in str(pair))


def names(root: Path) -> Iterator[tuple[str, str]]:
    sys.path.insert(0, str(root / "frontend/clients/python"))
    package = importlib.import_module(PACKAGE)
    public = [one.name for one in pkgutil.iter_modules(package.__path__) if not one.name.startswith("_")]
    for module in [package, *(importlib.import_module(f"{PACKAGE}.{name}") for name in public)]:
        for name, value in vars(module).items():
            if name.startswith("_") or not is_ours(value):
                continue
            yield module.__name__, name
            owner = f"{module.__name__}.{name}".removeprefix(f"{PACKAGE}.")
            if isinstance(value, type):
                bases = [base for base in value.__mro__[1:] if getattr(package, base.__name__, None) is base]
                yield from ((f"subclasses of {base.__name__}", name) for base in bases)
                yield from members(owner, value, *bases[:1])
            else:
                yield from ((f"{owner}()", part) for part in signature(value))
    # Clients connect only at their first call.
    clients = [kind("http://store.invalid") for kind in (package.Store, package.AsyncStore)]
    for instance in [*clients, package.Refused({"type": ""}), package.OutcomeUnknown("", "")]:
        yield from attributes(type(instance).__name__, instance)
