"""Joins ES modules into a single module, so that a browser needs a single request instead of a request per module.

Every module becomes a function that returns the module's exports. Supported are the forms used by the web client: named
imports by relative paths or by a library's name, and ``export`` before a declaration. Whole-line comments are left out, so no template literal
may have a line that looks like a comment.

A module reached only by ``import()`` stays a separate file, and imports from the joined module.
"""

import posixpath
import re
from collections.abc import Mapping
from functools import partial
from graphlib import CycleError, TopologicalSorter

_IMPORT = re.compile(r'^import (?:\{([^}]*)\} from )?"([\w./-]+)";$', re.MULTILINE)
_DYNAMIC_IMPORT = re.compile(r'(?<=\bimport\(")\.[\w./-]+(?=\.js")')
_EXPORT = re.compile(r"^export (?=(?:async )?(?:function|class|const) ([\w$]+))", re.MULTILINE)
_COMMENT = re.compile(r"^ *(?://.*|/\*\*(?:(?!\*/)[\s\S])*\*/)\n", re.MULTILINE)
_MINIFIED_IMPORT = re.compile(r'\Aimport(\{[^}]*\})from("[\w/-]+");')
_MINIFIED_EXPORTS = re.compile(r"export\{([^}]*)\};\n//# sourceMappingURL=.*\s*\Z")
_OTHER_FORM = re.compile(r"^(?:import|export)\b(?! *\().*", re.MULTILINE)


def join_modules(modules: Mapping[str, str], entry: str) -> str:
    """Return the module ``entry`` joined with all its imports, to be served from the folder of ``entry``.

    ``modules`` are the sources by path without ``.js``, such as ``core/api``. Raises ``ValueError`` for an unsupported
    form and for circular imports: functions could not see later exports.
    """
    imports = _imports(modules, entry)
    try:
        order = list(TopologicalSorter(imports).static_order())
    except CycleError as error:
        raise ValueError(f"modules import each other: {' -> '.join(error.args[1])}") from error
    return "".join(_as_function(name, modules[name], entry) for name in order)


def split_modules(modules: Mapping[str, str], entry: str, joined_name: str) -> dict[str, str]:
    """Return the joined module under ``joined_name``, and all remaining modules, by name.

    The remaining modules import from the joined module: a second copy of a module would have a separate state.
    """
    joined = _imports(modules, entry).keys() - {entry}

    def from_joined(importer: str, found: re.Match[str]) -> str:
        name = _resolve(importer, found[2])
        if name not in joined:
            return found[0]
        path = _relative(importer, joined_name)
        return f'import {{ {_variable(name)} }} from "{path}.js"; {_as_constants(importer, found)}'

    later = {
        name: _IMPORT.sub(partial(from_joined, name), source)
        for name, source in modules.items()
        if name not in {*joined, entry}
    }
    exports = f"export {{ {', '.join(map(_variable, sorted(joined)))} }};\n"
    return later | {joined_name: join_modules(modules, entry) + exports}


def library_module(minified: str) -> str:
    """Return a library's minified module for joining: its import has the supported form, and it returns its exports."""
    source = _MINIFIED_IMPORT.sub(r"import \1 from \2;\n", minified)
    exports = _MINIFIED_EXPORTS.search(source)
    assert exports is not None, "the library has no list of exports at its end"
    pairs = (export.split(" as ") for export in exports[1].split(","))
    return source[: exports.start()] + f"\nreturn {{ {', '.join(f'{name}: {local}' for local, name in pairs)} }};\n"


def _imports(modules: Mapping[str, str], entry: str) -> dict[str, list[str]]:
    """Return the imports of each module, for ``entry`` and all modules that ``entry`` imports statically."""
    imports: dict[str, list[str]] = {}
    waiting = [entry]
    while waiting:
        name = waiting.pop()
        if name not in imports:
            imports[name] = [_resolve(name, found[2]) for found in _IMPORT.finditer(modules[name])]
            waiting += imports[name]
    return imports


def _as_function(name: str, source: str, entry: str) -> str:
    source = _COMMENT.sub("", source)
    source = _DYNAMIC_IMPORT.sub(lambda found: _relative(entry, _resolve(name, found[0])), source)
    exported = [found[1] for found in _EXPORT.finditer(source)]
    body = _EXPORT.sub("", _IMPORT.sub(partial(_as_constants, name), source))
    if other := _OTHER_FORM.search(body):
        raise ValueError(f"{name}.js: cannot be joined: {other[0]}")
    if name == entry:  # it may wait at its top level
        return f"await (async () => {{\n{body}}})();\n"
    return f"const {_variable(name)} = (() => {{\n{body}return {{ {', '.join(exported)} }};\n}})();\n"


def _as_constants(importer: str, found: re.Match[str]) -> str:
    module = _variable(_resolve(importer, found[2]))
    return "" if found[1] is None else f"const {{{found[1].replace(' as ', ': ')}}} = {module};"


def _variable(name: str) -> str:
    return "$" + name.replace("-", "_").replace("/", "$")


def _resolve(importer: str, path: str) -> str:
    """Resolve an import: ``../core/api.js`` in ``driver/trip`` is ``core/api``. A library's name stays as it is."""
    if not path.startswith("."):
        return path
    return posixpath.normpath(posixpath.join(posixpath.dirname(importer), path)).removesuffix(".js")


def _relative(importer: str, name: str) -> str:
    """Return the relative path for an import: ``core/api`` from ``driver/trip`` is ``../core/api``."""
    return ("../" * importer.count("/") or "./") + name
