"""Writes a line of Rust for each public item of a release, from rustdoc's JSON.

    python3 tests/released/items.py FOLDER OUTPUT [EARLIER...]

FOLDER has the JSON of the published crates. The script writes two files into the folder OUTPUT:

- `items.rs`, without the lines that the files EARLIER have already. A function's line calls it with
  arguments of its types and returns its result. A struct's line names all its fields, an enum's
  line matches all its variants, and a trait's line implements it. So the file compiles only while
  programs that were written for the release do.
- `exhaustive.txt`, the structs and enums that can never gain a field or a variant.

Both leave out what programs can reach only through a module `internal`.
"""

import json
import pathlib
import re
import sys
from collections.abc import Iterator
from typing import Any

Json = dict[str, Any]

CRATES = ["spinglass_summary", "spinglass_core", "spinglass_crypto", "spinglass_relay",
          "spinglass_sim", "spinglass_lab", "spinglass", "spinglass_doors", "spinglass_order",
          "spinglass_cli", "spinglass_agent", "spinglass_guard", "spinglass_cli_common",
          "spinglass_lab_cli"]


class Crate:
    """The items of one crate, and names for types of others."""

    def __init__(self, document, homes):
        self.index, self.paths = document["index"], document["paths"]
        self.root, self.homes = str(document["root"]), homes
        self.found, self.internal = {}, set()

    def walk(self, module, place, seen):
        """Finds the public items of a module. The shortest path to an item counts."""
        for item in self.index[module]["inner"]["module"]["items"]:
            item = self.index.get(str(item))
            if item is None or item["visibility"] != "public":
                continue
            (kind, inner), name = next(iter(item["inner"].items())), item["name"]
            if kind == "use":
                target = str(inner["id"])
                if inner["is_glob"]:
                    if target in self.index and target not in seen:
                        self.walk(target, place, seen | {target})
                    continue
                self.add(target, f"{place}::{inner['name']}", seen)
            else:
                self.add(str(item["id"]), f"{place}::{name}", seen)

    def add(self, item, path, seen):
        known = self.index.get(item)
        if known and "module" in known["inner"]:
            if item not in seen:
                self.walk(item, path, seen | {item})
            return
        if "::internal::" in path:
            self.internal.add(item)
        else:
            self.found.setdefault(item, set()).add(path)


class Unnameable(Exception):
    """A type has no public path."""


class Writer:
    """Writes types as a user of the crates would."""

    def __init__(self, crate, this=None):
        self.crate, self.this = crate, this

    def path(self, at):
        full = self.crate.paths.get(str(at["id"]))
        if full is None:
            raise Unnameable(at)
        name = self.crate.homes.get(tuple(full["path"]))
        if name is None:
            raise Unnameable("::".join(full["path"]))
        return name + self.args(at.get("args"))

    def args(self, args):
        if not args:
            return ""
        if "parenthesized" in args:
            inner = args["parenthesized"]
            inputs = ", ".join(map(self.type, inner["inputs"]))
            return f"({inputs})" + (f" -> {self.type(inner['output'])}" if inner["output"] else "")
        inner, parts = args["angle_bracketed"], []
        for arg in inner["args"]:
            kind, value = next(iter(arg.items())) if isinstance(arg, dict) else (arg, None)
            parts.append({"lifetime": lambda: value, "type": lambda: self.type(value),
                          "const": lambda: value["expr"], "infer": lambda: "_"}[kind]())
        for bound in inner["constraints"]:
            (kind, value), = bound["binding"].items()
            if kind == "equality":
                parts.append(f"{bound['name']} = {self.type(value['type'])}")
            else:
                parts.append(f"{bound['name']}: {self.bounds(value)}")
        return f"<{', '.join(parts)}>" if parts else ""

    def bounds(self, bounds):
        parts = []
        for bound in bounds:
            if "outlives" in bound:
                parts.append(bound["outlives"])
            elif "use" in bound:
                continue
            else:
                inner = bound["trait_bound"]
                maybe = "?" if inner["modifier"] == "maybe" else ""
                parts.append(self.binder(inner["generic_params"]) + maybe + self.path(inner["trait"]))
        return " + ".join(parts)

    def binder(self, params):
        names = [param["name"] for param in params or []]
        return f"for<{', '.join(names)}> " if names else ""

    def type(self, it):
        (kind, inner), = it.items()
        if kind == "resolved_path":
            return self.path(inner)
        if kind == "generic":
            return self.this if inner == "Self" and self.this else inner
        if kind == "primitive":
            return "!" if inner == "never" else inner
        if kind == "tuple":
            return "(" + "".join(self.type(part) + ", " for part in inner).rstrip(" ") + ")"
        if kind == "slice":
            return f"[{self.type(inner)}]"
        if kind == "array":
            return f"[{self.type(inner['type'])}; {inner['len']}]"
        if kind == "impl_trait":
            return f"impl {self.bounds(inner)}"
        if kind == "dyn_trait":
            traits = [self.binder(one["generic_params"]) + self.path(one["trait"])
                      for one in inner["traits"]]
            traits += [inner["lifetime"]] if inner["lifetime"] else []
            return f"(dyn {' + '.join(traits)})"
        if kind == "borrowed_ref":
            life = f"{inner['lifetime']} " if inner["lifetime"] else ""
            return f"&{life}{'mut ' if inner['is_mutable'] else ''}{self.type(inner['type'])}"
        if kind == "qualified_path":
            name, trait = inner["name"], inner["trait"]
            if trait and trait["path"]:
                return f"<{self.type(inner['self_type'])} as {self.path(trait)}>::{name}"
            return f"{self.type(inner['self_type'])}::{name}"
        if kind == "function_pointer":
            sig = inner["sig"]
            inputs = ", ".join(self.type(one) for _, one in sig["inputs"])
            out = f" -> {self.type(sig['output'])}" if sig["output"] else ""
            return f"{self.binder(inner['generic_params'])}fn({inputs}){out}"
        raise Unnameable(kind)

    def generics(self, *all_generics):
        """The parameters to declare, those to pass, and the conditions."""
        declared, wheres = [], []
        for generics in all_generics:
            for param in generics["params"]:
                (kind, inner), = param["kind"].items()
                if kind == "lifetime":
                    declared.insert(0, param["name"])
                elif kind == "type" and not inner["is_synthetic"]:
                    bounds = self.bounds(inner["bounds"])
                    declared.append(param["name"] + (f": {bounds}" if bounds else ""))
                elif kind == "const":
                    declared.append(f"const {param['name']}: {self.type(inner['type'])}")
            for one in generics["where_predicates"]:
                (kind, inner), = one.items()
                if kind == "bound_predicate":
                    wheres.append(f"{self.type(inner['type'])}: {self.bounds(inner['bounds'])}")
        params = f"<{', '.join(declared)}>" if declared else ""
        return params, (f" where {', '.join(wheres)}" if wheres else "")


def elided(text):
    return "&" in text.replace("&'", "") or "'_" in text


def function(writer, name, item, call, outer=()):
    """A function that calls another of the same signature."""
    inner = item["inner"]["function"]
    sig = inner["sig"]
    inputs = [(f"a{at}", writer.type(one)) for at, (_, one) in enumerate(sig["inputs"])]
    output = writer.type(sig["output"]) if sig["output"] else ""
    params, wheres = writer.generics(*outer, inner["generics"])
    # A result borrows from `self`: in a function, that must be said.
    if sig["inputs"] and sig["inputs"][0][0] == "self" and elided(output) and len(inputs) > 1:
        first = inputs[0][1].replace("&", "&'s ", 1)
        if first != inputs[0][1] and not inputs[0][1].startswith("&'"):
            inputs[0] = (inputs[0][0], first)
            output = "".join(
                part if at == 0 else ("&" + part if part.startswith("'") else "&'s " + part)
                for at, part in enumerate(output.split("&"))).replace("'_", "'s")
            params = "<'s" + (", " + params[1:] if params else ">")
    header = inner["header"]
    given = ", ".join(name for name, _ in inputs)
    taken = ", ".join(f"{name}: {kind}" for name, kind in inputs)
    made = f"{call}({given})" + (".await" if header["is_async"] else "")
    is_async = "async " if header["is_async"] else ""
    arrow = f" -> {output}" if output else ""
    return f"{is_async}fn {name}{params}({taken}){arrow}{wheres} {{ {made} }}"


def pattern_of(crate: Crate, item: Json, path: str) -> str | None:
    """A pattern with all fields of a struct or a variant, if users can write one."""
    (inner,) = item["inner"].values()
    if "non_exhaustive" in item["attrs"]:
        return None
    if isinstance(inner["kind"], str):
        return path
    ((form, fields),) = inner["kind"].items()
    if form == "tuple":
        return None if None in fields else f"{path}({', '.join('_' for _ in fields)})"
    if fields["has_stripped_fields"]:
        return None
    names = (crate.index[str(field)]["name"] for field in fields["fields"])
    return f"{path} {{ {', '.join(f'{name}: _' for name in names)} }}"


def exhaustive_match(crate: Crate, item: Json, path: str) -> str | None:
    """The arms of a match that stops compiling when the type gains a field or a variant."""
    if "struct" in item["inner"]:
        pattern = pattern_of(crate, item, path)
        return pattern and f"{pattern} => ()"
    inner = item["inner"]["enum"]
    arms = []
    for variant in (crate.index[str(variant)] for variant in inner["variants"]):
        name = f"{path}::{variant['name']}"
        arms.append(f"{pattern_of(crate, variant, name) or name + ' { .. }'} => ()")
    if "non_exhaustive" in item["attrs"] or inner["has_stripped_variants"]:
        arms.append("_ => ()")
    return ", ".join(arms)


def implemented_traits(writer: Writer, impls: list[int]) -> Iterator[str]:
    """The traits that a type without parameters implements, with `Send` and `Sync`."""
    for number in impls:
        one = writer.crate.index[str(number)]["inner"]["impl"]
        if not one["trait"] or one["is_negative"] or one["blanket_impl"]:
            continue
        is_own = writer.crate.index[str(number)]["crate_id"] == 0 and not one["generics"]["params"]
        trait = one["trait"]["path"].rpartition("::")[2]
        if not is_own or trait in ("StructuralPartialEq", "Drop", "Freeze", "UnsafeUnpin", "TrivialClone"):
            continue
        try:
            if writer.type(one["for"]) == writer.this:
                yield writer.path(one["trait"])
        except Unnameable:
            continue


def implementation(crate: Crate, trait: Json, path: str, name: str) -> str | None:
    """An implementation of a trait with its required methods alone."""
    if trait["generics"]["params"]:
        return None
    writer, methods = Writer(crate), []
    for item in (crate.index[str(item)] for item in trait["items"]):
        method = item["inner"].get("function")
        if method is None:
            return None
        if method["has_body"]:
            continue
        sig = method["sig"]
        params, wheres = writer.generics(method["generics"])
        inputs = ", ".join(f"{'self' if called == 'self' else '_'}: {writer.type(kind)}"
                           for called, kind in sig["inputs"])
        output = f" -> {writer.type(sig['output'])}" if sig["output"] else ""
        if "impl " in output:
            return None
        is_async = "async " if method["header"]["is_async"] else ""
        methods.append(f"{is_async}fn {item['name']}{params}({inputs}){output}{wheres} {{ loop {{}} }}")
    bounds = writer.bounds(trait["bounds"])
    wheres = f" where Self: {bounds}" if bounds else ""
    own = name.upper()
    return f"struct {own}<T>(T); impl<Own> {path} for {own}<Own>{wheres} {{ {' '.join(methods)} }}"


def without_number(line: str) -> str:
    """A line without the number of its item, which differs between releases."""
    return re.sub(r"\bfn i\d+", "fn i", line)


def lines_of(crate, item, path, name, lost):
    """The lines for one item."""
    it = crate.index[item]
    (kind, inner), = it["inner"].items()
    writer = Writer(crate)
    out = []

    def attempt(make, what, less=None):
        try:
            out.append(make())
        except Unnameable as error:
            # Its type can't be named, but the item can.
            out.append(less or f"const _: () = {{ let _ = {what}; }};")
            lost.append(f"{what}: {error}")

    if kind == "function":
        attempt(lambda: function(writer, name, it, path), path)
    elif kind in ("constant", "static"):
        kept = inner["type"]
        attempt(lambda: f"const _: {writer.type(kept)} = {path};", path)
    elif kind in ("macro", "proc_macro"):
        lost.append(f"{path}: a macro")
    elif kind == "type_alias":
        out.append(f"use {path} as _;")
    elif kind in ("struct", "enum", "union"):
        generics = inner["generics"]
        names = [one["name"] for one in generics["params"]]
        this = path + (f"<{', '.join(names)}>" if names else "")
        own = Writer(crate, this)
        fields = inner["kind"].get("plain", {}).get("fields", []) if kind == "struct" and isinstance(
            inner["kind"], dict) else []
        tuples = inner["kind"].get("tuple", []) if kind == "struct" and isinstance(
            inner["kind"], dict) else []
        params, wheres = own.generics(generics)
        out.append(f"fn {name}{params}(_: {this}){wheres} {{}}")
        if kind != "union" and (arms := exhaustive_match(crate, it, path)):
            out.append(f"fn {name}_all{params}(it: &{this}){wheres} {{ match *it {{ {arms} }} }}")
        if not names and (traits := sorted(set(implemented_traits(own, inner["impls"])))):
            bounds = re.sub(r"&(?!')", "&'static ", " + ".join(traits))
            out.append(f"fn {name}_traits() {{ fn is<T: {bounds}>() {{}} is::<{this}>() }}")
        for at, field in [*enumerate(tuples), *((None, field) for field in fields)]:
            field = crate.index.get(str(field)) if field is not None else None
            if field is None or field["visibility"] != "public":
                continue
            called = field["name"] if at is None else str(at)
            attempt(lambda: f"fn {name}f_{called}{params}(it: {this}) -> "
                            f"{own.type(field['inner']['struct_field'])}{wheres} "
                            f"{{ it.{called} }}", f"{path}.{called}",
                    f"fn {name}f_{called}{params}(it: {this}){wheres} {{ let _ = it.{called}; }}")
        for variant in inner.get("variants", []) if kind == "enum" else []:
            variant = crate.index[str(variant)]
            form = variant["inner"]["variant"]["kind"]
            called = f"{path}::{variant['name']}"
            pattern = called
            if isinstance(form, dict) and "tuple" in form:
                pattern += "(" + ", ".join("_" for _ in form["tuple"]) + ")"
            elif isinstance(form, dict):
                members = [crate.index[str(one)]["name"] for one in form["struct"]["fields"]]
                pattern += " { " + "".join(f"{one}: _, " for one in members) + ".. }"
            out.append(f"fn {name}v_{variant['name']}{params}(it: &{this}) -> bool{wheres} "
                       f"{{ matches!(it, {pattern}) }}")
        for one in inner["impls"]:
            one = crate.index[str(one)]["inner"]["impl"]
            if one["trait"] is not None or one["is_synthetic"]:
                continue
            try:
                this = own.type(one["for"])
            except Unnameable:
                continue
            its = Writer(crate, this)
            for method in one["items"]:
                method = crate.index[str(method)]
                if method["visibility"] != "public":
                    continue
                called = f"<{this}>::{method['name']}"
                if "function" in method["inner"]:
                    attempt(lambda: function(its, f"{name}_{method['name']}", method, called,
                                             [one["generics"]]), called)
                elif not one["generics"]["params"]:
                    kept = method["inner"]["assoc_const"]["type"]
                    attempt(lambda: f"const _: {its.type(kept)} = {called};", called)
    elif kind == "trait":
        params = [one["name"] for one in inner["generics"]["params"]]
        bound = path + (f"<{', '.join(params)}>" if params else "")
        for method in inner["items"]:
            method = crate.index[str(method)]
            if "function" not in method["inner"]:
                continue
            its = Writer(crate, "It")
            extra = {"params": [{"name": f"It: {bound}", "kind": {"type": {
                "bounds": [], "default": None, "is_synthetic": False}}}], "where_predicates": []}

            attempt(lambda: function(its, f"{name}_{method['name']}", method,
                                     f"<It as {bound}>::{method['name']}",
                                     [inner["generics"], extra]),
                    f"{path}::{method['name']}")
        try:
            out.extend(filter(None, [implementation(crate, inner, path, name)]))
        except Unnameable as error:
            lost.append(f"impl {path}: {error}")
        out.append(f"use {path} as _;")
    else:
        lost.append(f"{path}: {kind}")
    return out


# Public paths of foreign types that rustdoc names by private ones.
def foreign(path):
    head, last = path[0], path[-1]
    if path[:2] == ("tokio", "sync"):
        # The private modules of `mpsc` are named after its channels.
        return "::".join(part for part in path if part not in ("bounded", "unbounded"))
    public = {
        ("core", "net"): "core::net", ("core", "time"): "core::time", ("core", "num"): "core::num",
        ("core", "ops"): "core::ops", ("core", "iter"): "core::iter", ("core", "fmt"): "core::fmt",
        ("core", "future"): "core::future", ("core", "convert"): "core::convert",
        ("core", "marker"): "core::marker", ("core", "cmp"): "core::cmp",
        ("core", "hash"): "core::hash", ("core", "option"): "core::option",
        ("core", "result"): "core::result", ("core", "error"): "core::error",
        ("core", "str"): "core::str", ("core", "slice"): "core::slice",
        ("core", "clone"): "core::clone", ("core", "default"): "core::default",
        ("core", "borrow"): "core::borrow", ("core", "sync"): "core::sync::atomic",
        ("alloc", "sync"): "std::sync", ("alloc", "vec"): "std::vec",
        ("alloc", "string"): "std::string", ("alloc", "boxed"): "std::boxed",
        ("alloc", "borrow"): "std::borrow", ("alloc", "collections"): "std::collections",
        ("std", "path"): "std::path", ("std", "collections"): "std::collections",
        ("std", "io"): "std::io", ("std", "process"): "std::process", ("std", "ffi"): "std::ffi",
        ("std", "time"): "std::time", ("std", "sync"): "std::sync",
        ("std", "net"): "std::net", ("std", "fs"): "std::fs",
        ("core", "task"): "core::task", ("tokio", "net"): "tokio::net",
        ("tokio", "time"): "tokio::time", ("tokio_rustls", "server"): "tokio_rustls",
        ("bytes", "bytes"): "bytes", ("bytes", "bytes_mut"): "bytes", ("serde_json", "value"): "serde_json",
        ("serde_json", "map"): "serde_json", ("serde_json", "error"): "serde_json",
        ("serde_core", "de"): "serde", ("tokio", "process"): "tokio::process",
        ("zeroize",): "zeroize", ("anyhow",): "anyhow", ("clap_builder", "builder"): "clap",
        ("serde_core", "ser"): "serde", ("core", "panic"): "core::panic",
    }
    home = public.get(tuple(path[:2])) or public.get((head,))
    return f"{home}::{last}" if home else None


def main():
    folder = pathlib.Path(sys.argv[1])
    documents = {name: json.loads((folder / f"{name}.json").read_text()) for name in CRATES}
    homes, crates = {}, {}
    for name, document in documents.items():
        crate = Crate(document, homes)
        crate.walk(crate.root, name, {crate.root})
        crates[name] = crate
        # Types are named by their shortest path, in the first crate that shows them.
        for item, places in crate.found.items():
            full = document["paths"].get(item)
            if full:
                best = min(places, key=lambda path: (path.count("::"), path))
                homes.setdefault(tuple(full["path"]), best)
    for document in documents.values():
        for full in document["paths"].values():
            path = tuple(full["path"])
            if path not in homes and path[0] not in CRATES and (name := foreign(path)):
                homes[path] = name
    earlier = {without_number(line) for file in sys.argv[3:]
               for line in pathlib.Path(file).read_text().splitlines()}
    lost, number, lines, exhaustive = [], 0, [], set()
    for crate_name, crate in crates.items():
        ordered = sorted((min(places, key=lambda path: (path.count("::"), path)), item, places)
                         for item, places in crate.found.items())
        for path, item, places in ordered:
            lines += [f"use {other} as _;" for other in sorted(places - {path})]
            if item not in crate.index:
                lines.append(f"use {path} as _;")  # Another crate's, shown here as well.
                continue
            number += 1
            lines += lines_of(crate, item, path, f"i{number}", lost)
        # Also types that programs reach through a field, and can't name.
        for item, it in crate.index.items():
            if item in crate.internal and item not in crate.found:
                continue
            is_open = "enum" in it["inner"] or "struct" in it["inner"] and pattern_of(crate, it, "_")
            if is_open and it["crate_id"] == 0 and "non_exhaustive" not in it["attrs"]:
                exhaustive.add(f"{crate_name} {it['name']}")
    lines = [line for line in lines if without_number(line) not in earlier]
    output = pathlib.Path(sys.argv[2])
    head = "// Public items of the release: items.py wrote this file."
    (output / "items.rs").write_text("\n".join([head, *lines, ""]))
    head = "# Public types of the release that are not `#[non_exhaustive]`: items.py wrote this file."
    (output / "exhaustive.txt").write_text("\n".join([head, *sorted(exhaustive), ""]))
    print("\n".join(lost), file=sys.stderr)


main()
