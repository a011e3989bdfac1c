"""``python -m nodes.runtime.api_documents.problems_page``: print the list of problem types, committed as ``docs/reference/errors.md``."""

import sys

from nodes.responses.problems import PROBLEMS


def _page() -> str:
    """Return the documentation of all problem types."""
    lines = [
        "# Problems",
        "",
        "Every error is a problem of RFC 9457 (`application/problem+json`). Its `type` is stable; its `detail` is for",
        "people; `outcome` says whether the request may still have taken effect:",
        "",
        "* `none`: nothing was done, and nothing will be;",
        "* `unknown`: the request may have taken effect; repeat it with the same `Idempotency-Key` to learn the result.",
        "",
        "The fields of a refusal (`next_free_start_ms`, `cancel_until_ms`, …) stand beside the five standard members, and",
        "`witness` is the version of the point that refused. In `owner-unreachable` and `owner-timeout`, `node` names the owner.",
        "",
        "| type | status | outcome | meaning |",
        "|---|---|---|---|",
    ]
    lines += [f"| `{kind.uri}` | {kind.status} | {kind.outcome} | {kind.title} |" for kind in PROBLEMS]
    return "\n".join(lines)


if __name__ == "__main__":
    sys.stdout.write(_page() + "\n")
