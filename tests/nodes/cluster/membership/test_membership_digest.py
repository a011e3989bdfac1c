"""The membership digest: its hash, and the selection of claims for a ping."""

from hypothesis import given
from hypothesis import strategies as st

from nodes.cluster.membership.members import MembershipDigest
from nodes.domain.cluster import NodeState
from nodes.requests.claims import Claim

CLAIMS = st.builds(
    Claim, st.sampled_from("abcdef"), st.sampled_from(NodeState), st.integers(0, 3), st.integers(0, 3), st.none()
)


@given(st.lists(CLAIMS, max_size=30))
def test_the_hash_depends_on_the_claims_only(claims: list[Claim]) -> None:
    """Two nodes with the same claims must notice that there is nothing to send."""
    one = MembershipDigest()
    other = MembershipDigest()
    for each in claims:
        one.put(each)
    last = {each.node: each for each in claims}
    for node_id in sorted(last):
        other.put(last[node_id])
    assert one.text == (other.text if claims else "")


def test_the_claims_that_come_first_are_sent_even_beyond_the_limit() -> None:
    digest = MembershipDigest()
    for name in ("a", "b"):
        digest.put(Claim(name, NodeState.ALIVE, 1, 0))
    assert [claim.node for claim in digest.news(("a", "b"), "me", 1)] == ["a", "b"]


def test_the_selection_is_bounded_and_covers_all_claims_in_the_end() -> None:
    """P10."""
    digest = MembershipDigest()
    for number in range(50):
        digest.put(Claim(f"n{number}", NodeState.ALIVE, 1, 0))
    selected: dict[str, None] = {}
    for _ in range(12):
        news = digest.news(("n3",), "n0", 10)
        assert len(news) == 10
        assert news[0].node == "n3"
        assert "n49" in [each.node for each in news]
        selected |= dict.fromkeys(each.node for each in news)
    assert sorted(selected) == sorted(f"n{number}" for number in range(1, 50))
