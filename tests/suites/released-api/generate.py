"""Prints Rust code that compiles only as long as a crate keeps its present public API.

Run it once per release, on the released commit:

    RUSTC_BOOTSTRAP=1 RUSTDOCFLAGS='-Zunstable-options --output-format json' \\
        cargo doc --no-deps -p catalog-client -p order-client -p catalog-model -p catalog-net -p order-link -p http-api
    for crate in catalog_client order_client; do
        python3 tests/suites/released-api/generate.py target/doc $crate >tests/suites/released-api/$crate.rs
    done

It reads the rustdoc JSON of Rust 1.95, and stops at any construct that it cannot pin.
"""

import json
import re
import sys
from collections.abc import Iterable, Iterator
from pathlib import Path
from typing import Any

Json = Any

# rustdoc names an item of another crate by where it is defined, which may be a private module.
PUBLIC_PATHS = [
    (r"^(core|alloc)::", "std::"),
    (r"^(std::\w+)(::\w+)*(::\w+)$", r"\1\3"),
    (r"^std::(option|result|vec|string|boxed|clone|marker|cmp|convert|default|iter)::", ""),
    (r"^serde_core::", "serde::"),
    (r"^(bytes|cluster_tls|serde_json)(::\w+)*(::\w+)$", r"\1\3"),
    (r"^(tokio::(?:io|time|sync::mpsc|net::tcp))(::\w+)*(::\w+)$", r"\1\3"),
    (r"^tokio::net::tcp::Tcp", "tokio::net::Tcp"),
    (r"^http_api::backend::Decided$", "Result<order_client::v2::Placed, order_client::NotPlaced>"),
]
# Programs cannot name these traits, or hardly depend on them.
IGNORED_TRAITS = re.compile("Drop|Freeze|StructuralPartialEq|TrivialClone|(Unsafe)?Unpin|(Ref)?UnwindSafe")
# What the client crates do not re-export is not released.
INTERNAL = re.compile(r"\b(catalog_model|catalog_net|order_link|http_api)::")


def tagged(value: Json) -> tuple[str, Json]:
    """Splits a serialized enum into its variant and content."""
    return (value, None) if isinstance(value, str) else next(iter(value.items()))


def angled(parts: Iterable[str]) -> str:
    text = ", ".join(parts)
    return f"<{text}>" if text else ""


def as_tuple(parts: list[str]) -> str:
    return f"({parts[0]},)" if len(parts) == 1 else f"({', '.join(parts)})"


class Crate:
    """The rustdoc JSON of one crate."""

    def __init__(self, file: Path, public: dict[str, str]) -> None:
        self.doc = json.loads(file.read_text())
        self.public = public
        self.self_type = "Self"
        self.exports = sorted(self.walk(self.doc["root"], file.stem))
        for path, item_id in self.exports:
            if str(item_id) in self.doc["index"]:
                public.setdefault(self.origin(item_id), path)

    def item(self, item_id: int) -> Json:
        return self.doc["index"][str(item_id)]

    def origin(self, item_id: int) -> str:
        return "::".join(self.doc["paths"][str(item_id)]["path"])

    def walk(self, module: int, prefix: str) -> Iterator[tuple[str, int]]:
        for item in map(self.item, self.item(module)["inner"]["module"]["items"]):
            kind, inner = tagged(item["inner"])
            if kind == "module":
                yield from self.walk(item["id"], f"{prefix}::{item['name']}")
            elif kind == "use" and inner["is_glob"]:
                yield from self.walk(inner["id"], prefix)
            else:
                named = inner if kind == "use" else item
                yield f"{prefix}::{named['name']}", named["id"]

    def path(self, path: Json) -> str:
        name = self.origin(path["id"])
        name = self.public.get(name, name)
        for pattern, replacement in PUBLIC_PATHS:
            name = re.sub(pattern, replacement, name)
        if not path["args"]:
            return name
        kind, args = tagged(path["args"])
        if kind == "parenthesized":
            return f"{name}({', '.join(map(self.type, args['inputs']))}) -> {self.type(args['output'])}"
        plain = [arg.get("lifetime") or self.type(arg["type"]) for arg in args["args"]]
        bound = [f"{one['name']} = {self.type(one['binding']['equality']['type'])}" for one in args["constraints"]]
        return name + angled(plain + bound)

    def bounds(self, bounds: Json) -> str:
        return " + ".join(bound.get("outlives") or self.path(bound["trait_bound"]["trait"]) for bound in bounds)

    def type(self, value: Json) -> str:
        match tagged(value or {"tuple": []}):
            case "resolved_path", path:
                return self.path(path)
            case (("generic" | "primitive"), name):
                return self.self_type if name == "Self" else str(name)
            case "tuple", parts:
                return as_tuple([self.type(part) for part in parts])
            case "slice", element:
                return f"[{self.type(element)}]"
            case "array", array:
                return f"[{self.type(array['type'])}; {array['len']}]"
            case "impl_trait", bounds:
                return f"impl {self.bounds(bounds)}"
            case "dyn_trait", dyn:
                return "dyn " + " + ".join(self.path(one["trait"]) for one in dyn["traits"])
            case "borrowed_ref", ref:
                target = self.type(ref["type"])
                lifetime = f"{ref['lifetime']} " if ref["lifetime"] else ""
                return f"&{lifetime}{'mut ' * ref['is_mutable']}" + (f"({target})" if " + " in target else target)
        raise NotImplementedError(value)

    def signature(self, inputs: str, output: str, *generics: Json) -> str:
        params, predicates = [], []
        for one in generics:
            for param in one["params"]:
                details = param["kind"].get("type", {})
                if not details.get("is_synthetic"):
                    bounds = self.bounds(details.get("bounds", []))
                    params.append(param["name"] + (f": {bounds}" if bounds else ""))
            for predicate in (each["bound_predicate"] for each in one["where_predicates"]):
                predicates.append(f"{self.type(predicate['type'])}: {self.bounds(predicate['bounds'])}")
        where = f" where {', '.join(predicates)}" if predicates else ""
        return f"fn f{angled(sorted(params))}({inputs}){output}{where}"

    def function(self, path: str, function: Json, *outer: Json) -> str:
        types = [self.type(value) for _, value in function["sig"]["inputs"]]
        inputs = ", ".join(f"a{n}: {text}" for n, text in enumerate(types))
        call = f"{path}({', '.join(f'a{n}' for n in range(len(types)))})"
        output, generics = self.type(function["sig"]["output"]), (function["generics"], *outer)
        prefix = "const " * function["header"]["is_const"]
        if function["header"]["is_async"]:
            is_generic = any(one["params"] for one in generics)
            prefix, call = "async ", f"{call}.await" if is_generic else f"crate::send({call}).await"
        if "&" in output and "impl " not in output:
            # Without `self`, the lifetime of a returned reference may be ambiguous.
            return f"{prefix}{self.signature(inputs, '', *generics)} {{ let _: {output} = {call}; }}"
        return f"{prefix}{self.signature(inputs, f' -> {output}', *generics)} {{ {call} }}"

    def arm(self, path: str, item: Json) -> str:
        """A match arm that names every field of a struct or variant, with its type."""
        kind, shape = tagged(tagged(item["inner"])[1]["kind"])
        if shape is None:
            return f"{path} => {{}}"
        ids = shape if kind == "tuple" else shape["fields"] + [None] * shape["has_stripped_fields"]
        fields = [self.item(one) for one in ids if one is not None]
        patterns = [f"{field['name']}: a{n}" for n, field in enumerate(fields)]
        patterns += [".."] * (None in ids or "non_exhaustive" in item["attrs"])
        types = as_tuple([f"&{self.type(field['inner']['struct_field'])}" for field in fields])
        values = as_tuple([f"a{n}" for n in range(len(fields))])
        return f"{path} {{ {', '.join(patterns)} }} => {{ let v = {values}; let _: {types} = v; }}"

    def implementations(self, path: str, ids: list[int]) -> Iterator[str]:
        traits: dict[str, list[str]] = {}
        for block in (self.item(one)["inner"]["impl"] for one in ids):
            trait = block["trait"]
            if block["blanket_impl"] or block["is_negative"] or trait and IGNORED_TRAITS.fullmatch(trait["path"]):
                continue
            self.self_type = self.type(block["for"])
            if INTERNAL.search(self.self_type) or trait and INTERNAL.search(self.path(trait)):
                continue
            if trait:
                signature = self.signature(f"v: {self.self_type}", " -> impl {}", block["generics"])
                traits.setdefault(signature, []).append(self.path(trait))
            else:
                for member in block["items"]:
                    yield from self.pins(f"{path}::{self.item(member)['name']}", member, block["generics"])
        for signature, names in traits.items():
            yield signature.format(" + ".join(sorted(names))) + " { v }"

    def pins(self, path: str, item_id: int, *outer: Json) -> Iterator[str]:
        item = self.item(item_id)
        kind, inner = tagged(item["inner"])
        if kind == "function":
            yield self.function(path, inner, *outer)
        elif kind in ("constant", "assoc_const"):
            yield f"const C: {self.type(inner['type'])} = {path};"
        elif kind == "type_alias":
            yield f"fn f(v: {path}) -> {self.type(inner['type'])} {{ v }}"
        elif kind in ("struct", "enum"):
            self.self_type = path + angled(param["name"] for param in inner["generics"]["params"])
            if kind == "struct":
                arms = self.arm(path, item)
            else:
                variants = map(self.item, inner["variants"])
                arms = "".join("\n    " + self.arm(f"{path}::{one['name']}", one) for one in variants)
                arms += "\n    _ => {}" * ("non_exhaustive" in item["attrs"])
            yield f"{self.signature(f'v: &{self.self_type}', '', inner['generics'])} {{ match v {{ {arms} }} }}"
            yield from self.implementations(path, inner["impls"])
        elif kind == "macro":
            yield f"use {path};"
        else:
            raise NotImplementedError(f"{path} is a {kind}")


def main(folder: str, name: str) -> None:
    public: dict[str, str] = {}
    crates = {file.stem: Crate(file, public) for file in sorted(Path(folder).glob("*.json"))}
    definitions = {
        crate.origin(item_id): (crate, item_id)
        for crate in crates.values()
        for _, item_id in crate.exports
        if str(item_id) in crate.doc["index"]
    }
    # Programs name a re-exported item through the crate that they depend on.
    for facade in crates["catalog_client"], crates[name]:
        public.update((facade.origin(item_id), path) for path, item_id in facade.exports)
    print(f"//! The released API of `{name}`. @generated by generate.py: do not edit.\n")
    for path, item_id in crates[name].exports:
        definition = definitions.get(crates[name].origin(item_id))
        for pin in definition[0].pins(path, definition[1]) if definition else [f"use {path};"]:
            print(f"const _: () = {{ {pin} }};".replace(" \n", "\n"))


if __name__ == "__main__":
    main(*sys.argv[1:])
