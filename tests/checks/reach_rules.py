"""Finds the audit's rules in its syntax tree, with the conditions that decide them, for ``make reach``.

A rule has judged a case if the innermost condition that decides the rule was executed, whatever the condition's result.
"""

import ast
import re
from collections import defaultdict

_NAME = re.compile(r"([a-z]+|\{[\w.]+\})(-[a-z]+)*")
_REPORTERS = {"violated": 0, "Anomaly": 0, "_anomaly": 1, "_against_terms": 2}
"""The position of the rule's name, by function. A module's functions with a parameter ``check`` count too."""
_BRANCHES = (ast.If, ast.For, ast.While, ast.Match)


class Rules:
    """The rules of one module of the audit. An anomaly of the journal's model is a rule under the name of its kind."""

    def __init__(self, source):
        self._nodes = list(ast.walk(ast.parse(source)))
        self._parents = {child: node for node in self._nodes for child in ast.iter_child_nodes(node)}
        self._functions = {node.name: node for node in self._nodes if isinstance(node, ast.FunctionDef)}

    def deciding_lines(self):
        """Return the lines of the conditions that decide each rule, by the rule's name."""
        lines = defaultdict(set)
        for node in self._nodes:
            if self._is_rule(node):
                lines[_text(node)] |= self._conditions(node)
        return dict(lines)

    def _is_rule(self, node):
        """Whether a node is a rule's name: reported, assigned to ``check``, or handed back with or without a message."""
        if not _NAME.fullmatch(_text(node)):
            return False
        has_hyphen = "-" in _text(node)
        while isinstance(self._parents[node], ast.IfExp):
            node = self._parents[node]
        match self._parents[node]:
            case ast.Call(args=arguments) as call:
                return node in arguments and arguments.index(node) == self._position_of_rule(_callee(call))
            case ast.Tuple(elts=[first, *others]):
                has_message = any(" " in _text(part) for other in others for part in ast.walk(other))
                is_handed_back = isinstance(self._parents[self._parents[node]], ast.Yield | ast.YieldFrom | ast.List)
                return first is node and (has_message or (has_hyphen and is_handed_back))
            case ast.Assign(targets=[ast.Name("check")]):
                return True
            case ast.Return():
                return has_hyphen
        return False

    def _position_of_rule(self, callee):
        parameters = self._functions[callee].args.args if callee in self._functions else []
        names = [parameter.arg for parameter in parameters if parameter.arg != "self"]
        return names.index("check") if "check" in names else _REPORTERS.get(callee)

    def _conditions(self, node):
        """Return the lines of the innermost conditions before a node. Without one in its function, the callers decide."""
        for inner, outer in self._upwards(node):
            if isinstance(inner, ast.FunctionDef):
                calls = [call for call in self._nodes if _callee(call) == inner.name]
                return set().union(*map(self._conditions, calls)) or {self._line(node)}
            if isinstance(outer, ast.Module):  # a table of rules, which a loop reports
                reports = (call for loop in self._loops_over(inner) for call in ast.walk(loop))
                return {line for call in reports if _callee(call) in _REPORTERS for line in self._conditions(call)}
            if (condition := self._condition(inner, outer)) is not None:
                return {self._line(condition)}
        return set()

    def _condition(self, inner, outer):
        """Return the part of ``outer`` that decides whether its child ``inner`` reports a violation, or None."""
        for block in (getattr(outer, "body", None), getattr(outer, "orelse", None)):
            if isinstance(block, list) and inner in block:
                for guard in reversed(block[: block.index(inner)]):
                    if isinstance(guard, ast.If) and isinstance(guard.body[-1], ast.Return | ast.Continue):
                        return guard
        is_branch = isinstance(outer, (*_BRANCHES, ast.IfExp)) and not self._only_chooses_rule(outer)
        return outer if is_branch or self._decides_itself(outer) else None

    def _only_chooses_rule(self, branch):
        """Whether both sides of a branch report a violation, so that the branch runs only after the verdict."""
        if isinstance(branch, ast.IfExp):
            return self._is_rule(branch.body) and self._is_rule(branch.orelse)
        return isinstance(branch, ast.If) and all(map(self._always_reports, (branch.body, branch.orelse)))

    def _always_reports(self, block):
        plain = (statement for statement in block if not isinstance(statement, _BRANCHES))
        return any(self._is_rule(node) for statement in plain for node in ast.walk(statement))

    def _decides_itself(self, call):
        """Whether a node calls a function of the module that gets a rule's name, and reports only under a condition."""
        function = None if _callee(call) in _REPORTERS else self._functions.get(_callee(call))
        for use in ast.walk(function) if function else ():
            if isinstance(use, ast.Name) and use.id == "check":
                steps = (step for step in self._upwards(use) if not isinstance(step[0], ast.FunctionDef))
                return any(self._condition(*step) for step in steps if _callee(step[1]) != function.name)
        return False

    def _loops_over(self, assignment):
        table = next(node.id for node in ast.walk(assignment) if isinstance(node, ast.Name))
        return [loop for loop in self._nodes if isinstance(loop, ast.For) and table in ast.unparse(loop.iter)]

    def _upwards(self, node):
        """Yield a node and each of its ancestors, with its parent."""
        while node in self._parents:
            yield node, self._parents[node]
            node = self._parents[node]

    def _line(self, node):
        """Return the first line of a node's statement, which is the line that coverage.py reports."""
        return next(inner.lineno for inner, _ in self._upwards(node) if isinstance(inner, ast.stmt))


def _text(node):
    """Return the text of a string or f-string; nothing for another node."""
    if isinstance(node, ast.JoinedStr):
        return ast.unparse(node)[2:-1]
    return node.value if isinstance(node, ast.Constant) and isinstance(node.value, str) else ""


def _callee(node):
    match node:
        case ast.Call(func=ast.Name(name) | ast.Attribute(attr=name)):
            return name
    return None
