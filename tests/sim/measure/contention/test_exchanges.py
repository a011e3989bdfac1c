"""The inferred times of a crowd's requests at a node."""

from random import Random

from sim.measure.contention.exchanges import Exchange, align


def test_no_response_of_a_crowd_leaves_the_node_after_the_client_has_got_it():
    rng = Random(1)
    crowd = []
    for number in range(200):
        # The ways there and back differ, so the inferred order of the arrivals is wrong.
        arrived_us = 100 * number
        decided_us = 300 * number
        done_us = decided_us + 1_000 + rng.randrange(20_000)
        invoke = {"f": "reserve", "point": "server1.p1", "time_ns": 0}
        way_us = [decided_us - arrived_us, 10, 900, 0]
        completion = {
            "type": "fail" if number else "ok",
            "time_ns": 1000 * done_us,
            "witness": [1, 2],
            "way_us": way_us,
        }
        crowd.append(Exchange(invoke, completion))
    aligned = align(crowd, "mailbox")
    assert aligned[0].is_accepted
    assert all(exchange.sent_ns <= exchange.arrived_ns < exchange.left_ns <= exchange.done_ns for exchange in aligned)
