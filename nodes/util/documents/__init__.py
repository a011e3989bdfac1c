"""Readers of YAML 1.2 and JSON files written by people. Every error names line and column.

``document`` reads files, ``text`` decodes their bytes, ``parsing`` parses the text, ``validation`` checks the data
against a pydantic model, and ``problems`` has the errors and the wording of messages. ``own_functions`` loads the Python
functions that such files name.
"""

from nodes.util.documents.document import BYTES_MAX, Document, parse_document, read_document
from nodes.util.documents.parsing import DEPTH_MAX, VALUES_MAX, Mark, Positions
from nodes.util.documents.problems import DocumentError, Path, Plain, Problem
from nodes.util.documents.validation import Finding, check

__all__ = [
    "BYTES_MAX",
    "DEPTH_MAX",
    "VALUES_MAX",
    "Document",
    "DocumentError",
    "Finding",
    "Mark",
    "Path",
    "Plain",
    "Positions",
    "Problem",
    "check",
    "parse_document",
    "read_document",
]
