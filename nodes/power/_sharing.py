"""Equal shares under several limits (max-min fairness, by progressive filling)."""

from collections.abc import Sequence
from heapq import heappop, heappush
from math import inf

from nodes.power.scheduling import Car, Headroom


def share_equally(headroom: Headroom, cars: Sequence[Car]) -> None:
    """Raise these cars to a common level. Each stops where it can use no more, or where one of its limits is reached.

    A car starts from what it has, which must be its minimum at least. It takes O(n log n).
    """
    power_w = headroom.power_w
    steps: list[tuple[float, bool, int]] = []  # at this level, a car starts (True) or stops to rise
    users: dict[int, list[int]] = {}
    for number, car in enumerate(cars):
        has, useful = power_w.get(car.id, 0.0), headroom.useful_w(car)
        if useful > has:
            steps += (has, True, number), (useful, False, number)
            for index, _ in car.loads:
                users.setdefault(index, []).append(number)
    steps.sort()

    # At the level x, a limit has left[index] - x * slope[index] left, and nothing at the level full_at[index].
    left = list(headroom.left_w)
    slope = [0.0] * len(left)
    full_at = [inf] * len(left)
    coming: list[tuple[float, int]] = []
    rising: set[int] = set()
    final: dict[int, float] = {}

    def turn(number: int, level: float, sign: int) -> None:
        for index, share in cars[number].loads:
            left[index] += sign * share * level
            slope[index] += sign * share
            full_at[index] = left[index] / slope[index] if slope[index] > 1e-9 else inf
            heappush(coming, (full_at[index], index))

    def stop(number: int, level: float) -> None:
        if number in rising:
            rising.remove(number)
            turn(number, level, -1)
            final[number] = level
        else:
            final.setdefault(number, 0.0)

    for level, starts, number in steps:
        while coming and coming[0][0] < level:
            reached, index = heappop(coming)
            if reached == full_at[index]:
                for user in users.pop(index, ()):
                    stop(user, reached)
        if not starts:
            stop(number, level)
        elif number not in final:
            rising.add(number)
            turn(number, level, 1)
    for number, level in final.items():
        headroom.give(cars[number], level)
