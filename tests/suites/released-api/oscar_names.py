"""The modules, classes, functions, fields and settings of the Oscar app. Importing it would need a configured shop."""

import ast
from collections.abc import Iterator
from pathlib import Path


def parameters(arguments: ast.arguments) -> Iterator[str]:
    positional = [one.arg for one in arguments.args if one.arg != "self"]
    for index, name in enumerate(positional):
        yield f"{index}={name}" + "?" * (index >= len(positional) - len(arguments.defaults))
    for one, default in zip(arguments.kwonlyargs, arguments.kw_defaults, strict=True):
        yield one.arg + "?" * (default is not None)


def definitions(owner: str, parent: ast.Module | ast.ClassDef) -> Iterator[tuple[str, str]]:
    for node in parent.body:
        match node:
            case ast.ClassDef(name=name) if not name.startswith("_"):
                yield owner, name
                yield from definitions(f"{owner}.{name}", node)
            case ast.FunctionDef(name=name) if not name.startswith("_"):
                yield owner, name
                yield from ((f"{owner}.{name}()", one) for one in parameters(node.args))
            case ast.AnnAssign(target=ast.Name("DEFAULTS"), value=ast.expr() as defaults):
                yield from (("CATALOG_STORE", setting) for setting in ast.literal_eval(defaults))
            case ast.Assign(targets=[ast.Name(name)]) | ast.AnnAssign(target=ast.Name(name)):
                if isinstance(parent, ast.ClassDef) and not name.startswith("_"):
                    yield owner, name


def names(root: Path) -> Iterator[tuple[str, str]]:
    app = root / "frontend/clients/oscar/catalog_store_oscar"
    for file in app.rglob("[!_]*.py"):
        module = ".".join(file.relative_to(app).with_suffix("").parts)
        yield app.name, module
        yield from definitions(module, ast.parse(file.read_text()))
