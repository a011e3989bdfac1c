"""Every refusal and error that reaches a caller has a problem type."""

from nodes import errors
from nodes.domain.refusals import Refusal
from nodes.responses.problems import type_of


def test_refusals_and_errors_have_the_type_of_their_name() -> None:
    """The type is looked up by the name of the class: a class without one would be answered with 500."""
    refusals = [type_of(kind) for kind in Refusal.__subclasses__()]
    assert len({kind.slug for kind in refusals}) >= 20
    assert all(kind.status in (403, 404, 409, 412, 422) for kind in refusals)
    assert type_of(errors.PeerTimeout).slug == "owner-timeout"
    assert all(
        type_of(kind).status >= 400 for kind in errors.RequestError.__subclasses__() if kind is not errors.NotServing
    )
