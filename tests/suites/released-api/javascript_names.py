"""The public names of the JavaScript library: those that it has when it runs, and those that it declares."""

import json
import re
import subprocess
from collections.abc import Iterator
from pathlib import Path

# A client connects only at its first call.
PROGRAM = """
import * as library from "catalog-store";
const store = new library.Store("http://store.invalid");
const names = { exports: Object.keys(library) };
names.store = [...Object.keys(store), ...Object.getOwnPropertyNames(library.Store.prototype)];
for (const [name, methods] of Object.entries(store)) names[`store.${name}`] = Object.keys(methods);
for (const base of ["StoreError", "Refused"]) {
  names[`subclasses of ${base}`] = names.exports.filter((name) => library[name].prototype instanceof library[base]);
}
console.log(JSON.stringify(names));
"""
TOKEN = re.compile(r'(?P<member>\w+\??)(?=[:(])|(?P<type>"[^"]*"|(?<=T\.)\w+)|\w+|[{}();]')
DECLARATION = re.compile(r"^export (?:class|interface|type|function) (\w+)(.*?)(?=^export |\Z)", re.M | re.S)


def members(declaration: str, body: str) -> Iterator[tuple[str, str]]:
    """Members and parameters at any depth, and as `member=X` the literals and the `T.X` in their types."""
    # For each open bracket: its owner, the member that is being read, and in parentheses the number of parameters.
    scopes: list[tuple[str, str, int | None]] = [(declaration, "", None)]
    for token in TOKEN.finditer(body):
        text, (owner, member, count) = token[0], scopes[-1]
        if token.lastgroup == "member":
            # Callers depend on the position of a parameter, and not on its name.
            name = text.removesuffix("?") if count is None else str(count)
            scopes[-1] = owner, name, None if count is None else count + 1
            yield owner, name + "?" * text.endswith("?")
        elif token.lastgroup == "type":
            yield owner, f"{member}={text}"
        elif text in "{(":
            inner = f"{owner}.{member}" if member else owner
            scopes.append((f"{inner}()", "", 0) if text == "(" else (inner, "", None))
        elif text in "})":
            scopes.pop()


def exports(file: Path) -> dict[str, str]:
    """The text of each declaration that a `.d.ts` file exports, by name."""
    text = re.sub(r"/\*.*?\*/|^//[^\n]*", "", file.read_text(), flags=re.M | re.S)
    # Programs cannot name a private alias, so only its members count.
    for line, alias, definition in re.findall(r"^(type (\w+) = (.*);)$", text, re.M):
        text = re.sub(rf"\b{alias}\b", definition, text.replace(line, ""))
    found: dict[str, str] = {}
    for name, body in DECLARATION.findall(text):
        found[name] = found.get(name, "") + body
    for chosen, source in re.findall(r'^export (?:type )?(\*|\{.*\}) from "(.*)\.js"', text, re.M):
        theirs = exports(file.parent / f"{source}.d.ts")
        found |= {name: body for name, body in theirs.items() if chosen == "*" or name in re.findall(r"\w+", chosen)}
    for alias, source in re.findall(r'^import type \* as (\w+) from "(.*)\.js"', text, re.M):
        for namespace in re.findall(rf"^export type {{ {alias} as (\w+) }}", text, re.M):
            found |= {f"{namespace}.{name}": body for name, body in exports(file.parent / f"{source}.d.ts").items()}
    return found


def names(root: Path) -> Iterator[tuple[str, str]]:
    package = root / "frontend/clients/javascript"
    printed = subprocess.check_output(["node", "--input-type=module", "--eval", PROGRAM], cwd=package)
    yield from ((owner, name) for owner, own in json.loads(printed).items() for name in own)
    for name, body in exports(package / json.loads((package / "package.json").read_text())["types"]).items():
        yield "declarations", name
        yield from members(name, body)
