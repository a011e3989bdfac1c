"""Equal shares under several limits (max-min fairness, by progressive filling)."""

from collections.abc import Sequence
from heapq import heappop, heappush
from math import inf

from nodes.sites.situation import Car, Headroom


def equal_shares(headroom: Headroom, cars: Sequence[Car]) -> list[float]:
    """Return each car's power if all were raised to a common level, in O(n log n). Nothing is handed out.

    A car starts from the power that it has, and stops where it can use no more or one of its limits is reached.
    """
    shares = [headroom.power_w.get(car.id, 0.0) for car in cars]
    steps: list[tuple[float, bool, int]] = []  # at this level, this car starts (True) or stops to rise
    users: dict[int, list[int]] = {}
    for number, car in enumerate(cars):
        useful = headroom.useful_w(car)
        if useful > shares[number]:
            steps += (shares[number], True, number), (useful, False, number)
            for index, _ in car.loads:
                users.setdefault(index, []).append(number)
    steps.sort()

    # At the level x, a limit has left[index] - x * slope[index] left, and nothing at the level full_at[index].
    left = list(headroom.left_w)
    slope = [0.0] * len(left)
    full_at = [inf] * len(left)
    coming: list[tuple[float, int]] = []
    rising = [False] * len(cars)
    stopped = [False] * len(cars)

    def turn(number: int, level: float, starts: bool) -> None:
        if not stopped[number] and rising[number] != starts:
            rising[number] = starts
            shares[number] = level
            for index, share in cars[number].loads:
                change = share if starts else -share
                left[index] += change * level
                slope[index] += change
                full_at[index] = max(level, left[index] / slope[index]) if slope[index] > 1e-9 else inf
                heappush(coming, (full_at[index], index))
        stopped[number] |= not starts

    for level, starts, number in steps:
        while coming and coming[0][0] < level:
            reached, index = heappop(coming)
            if reached == full_at[index]:
                for user in users.pop(index, ()):
                    turn(user, reached, False)
        turn(number, level, starts)
    return shares
