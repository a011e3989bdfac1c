"""Random streams keyed by name and identity."""

from sim.engine.randomness import Randomness


def test_the_same_seed_name_and_identity_give_the_same_draws() -> None:
    """The numbers are fixed, because a seed must mean the same everywhere."""
    assert [Randomness(1).stream("plan", 7).random() for _ in range(2)] == [0.4242079066519695] * 2


def test_seed_name_and_identity_each_select_another_stream() -> None:
    """They must not be confused: stream 1 of seed 11 is not stream 11 of seed 1."""
    keys = [(1, "plan", 7), (2, "plan", 7), (1, "act", 7), (1, "plan", 8), (1, "plan", "")]
    keys += [(1, "1", 1), (11, "", 1), (1, "", 11), (1, "11", "")]
    assert len({Randomness(seed).stream(name, identity).random() for seed, name, identity in keys}) == len(keys)


def test_draws_from_one_stream_change_no_other() -> None:
    randomness = Randomness(5)
    alone = randomness.stream("act", 3).random()
    for _ in range(10):
        randomness.stream("act", 2).random()
    assert randomness.stream("act", 3).random() == alone
