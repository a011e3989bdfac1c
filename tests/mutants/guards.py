"""Finds the guards of a module, and compiles it with a switch at each. No file is changed.

A guard is one of these:

- the condition of an ``if`` that ends in ``return``, ``raise``, ``continue`` or ``break``. Removed, it is never true;
- an operand of ``and`` or ``or`` in such a condition, in a named one (``is_late = …``), or in a function's ``bool`` result;
- a statement that only waits for the disk, or calls a check.
"""

import ast
import re
from collections import Counter
from dataclasses import dataclass
from hashlib import sha256
from pathlib import Path
from types import CodeType

NAMED_CONDITION = re.compile(r"(is|has|may|can|must)_\w+")
GUARDING_CALL = re.compile(r"flushed|_?(check|require)(_\w+)?")
SWITCH = "__guard__"
"""The name under which compiled modules expect ``Switches.value``."""


@dataclass(frozen=True)
class Guard:
    name: str
    """Module, function and condition. It stays the same when the function moves within its module."""
    path: Path
    line: int
    version: str
    """Changes with the function's code."""


class Switches:
    """Compiles modules, and removes one of their guards at a time."""

    def __init__(self):
        self.guards: list[Guard] = []
        self.removed: str | None = None
        self.fired: set[str] = set()
        """The guards that had another value than their removal gives them. A test can miss only these."""
        self._names: Counter[str] = Counter()

    def compile(self, module: str, path: Path) -> CodeType:
        def add(function, text, line, version):
            name = f"{module}: {function}: {text}"
            self._names[name] += 1
            if self._names[name] > 1:
                name += f" ({self._names[name]})"
            self.guards.append(Guard(name, path, line, version))
            return name

        tree = _AddSwitches(add).visit(ast.parse(path.read_bytes()))
        return compile(ast.fix_missing_locations(tree), str(path), "exec", dont_inherit=True)

    def value(self, name: str, value: object, when_removed: bool) -> object:
        if bool(value) != when_removed:
            self.fired.add(name)
            if name == self.removed:
                return when_removed
        return value


def module_of(source: Path) -> str:
    """Return the dotted name with which the names of a source file's guards begin."""
    return ".".join(source.with_suffix("").parts)


def outdated(names: set[str]) -> list[str]:
    """Return the names that belong to no guard of today's source."""
    switches = Switches()
    for module in {name.partition(":")[0] for name in names}:
        source = Path(*module.split(".")).with_suffix(".py")
        if source.exists():
            switches.compile(module, source)
    return sorted(names - {guard.name for guard in switches.guards})


def digest(text: str) -> str:
    return sha256(text.encode()).hexdigest()[:12]


class _AddSwitches(ast.NodeTransformer):
    def __init__(self, add):
        self._add = add
        self._scopes = []
        """The enclosing classes and functions, each with the digest of its code."""

    def _visit_scope(self, node):
        self._scopes.append((node, digest(ast.unparse(node))))
        self.generic_visit(node)
        self._scopes.pop()
        return node

    visit_ClassDef = visit_FunctionDef = visit_AsyncFunctionDef = _visit_scope  # noqa: N815 - the names of ast

    def visit_If(self, node):
        if isinstance(node.body[-1], ast.Return | ast.Raise | ast.Continue | ast.Break):
            text = f"if {ast.unparse(node.test)}"
            node.test = self._operands(node.test)
            # An ``or`` is missed as a whole if any of its operands is.
            if not (isinstance(node.test, ast.BoolOp) and isinstance(node.test.op, ast.Or)):
                node.test = self._switch(text, node.lineno, node.test, when_removed=False)
        return self.generic_visit(node)

    def visit_Assign(self, node):
        if NAMED_CONDITION.fullmatch(ast.unparse(node.targets[0])):
            node.value = self._operands(node.value)
        return node

    def visit_Return(self, node):
        result = self._scopes[-1][0].returns
        if result is not None and ast.unparse(result) == "bool":
            node.value = self._operands(node.value)
        return node

    def visit_Expr(self, node):
        call = node.value.value if isinstance(node.value, ast.Await) else node.value
        if not isinstance(call, ast.Call) or not GUARDING_CALL.fullmatch(ast.unparse(call.func).rpartition(".")[2]):
            return node
        is_kept = self._switch(ast.unparse(node), node.lineno, ast.Constant(True), when_removed=False)
        arguments = ast.Expr(ast.Tuple(call.args, ast.Load()))  # ``flushed(register(…))`` still registers
        return ast.copy_location(ast.If(is_kept, [node], [arguments]), node)

    def _operands(self, node):
        if isinstance(node, ast.UnaryOp):
            node.operand = self._operands(node.operand)
        elif isinstance(node, ast.BoolOp):
            is_and = isinstance(node.op, ast.And)
            for index, operand in enumerate(node.values):
                text = f"{'and' if is_and else 'or'} {ast.unparse(operand)}"
                node.values[index] = self._switch(text, operand.lineno, self._operands(operand), when_removed=is_and)
        return node

    def _switch(self, text, line, value, *, when_removed):
        if not self._scopes:
            return value  # it is decided at the import, before any guard is removed
        name = self._add(".".join(scope.name for scope, _ in self._scopes), text, line, self._scopes[-1][1])
        return ast.Call(ast.Name(SWITCH, ast.Load()), [ast.Constant(name), value, ast.Constant(when_removed)], [])
