"""Rate limits: a token bucket per caller (Turner, *IEEE Communications Magazine* 24(10), 1986).

A bucket holds ``burst`` requests and is refilled at ``per_s``, so that a page with many requests at once is served,
and constant load is limited to the rate.
"""

import ipaddress
from collections import OrderedDict
from dataclasses import dataclass
from math import ceil

from nodes.errors import TooManyRequests
from nodes.ports import Clock


@dataclass(frozen=True, slots=True)
class RateLimit:
    """A sustained rate in requests per second, and a burst."""

    per_s: float
    burst: int


class RateLimiter:
    """Token buckets by name. Beyond ``names_max`` buckets, the least recently used bucket is dropped."""

    def __init__(self, clock: Clock, names_max: int) -> None:
        self._clock = clock
        self._names_max = names_max
        self._buckets: OrderedDict[str, tuple[float, float]] = OrderedDict()
        """Remaining requests of each bucket, and the time of the last update."""

    def __len__(self) -> int:
        """Return the number of buckets."""
        return len(self._buckets)

    def take(self, name: str, rate: RateLimit) -> None:
        """Count a request. Raises ``TooManyRequests`` over the limit; such a request isn't counted."""
        buckets = self._buckets
        now_s = self._clock.monotonic_s()
        left, since_s = buckets.get(name, (float(rate.burst), now_s))
        left = min(float(rate.burst), left + (now_s - since_s) * rate.per_s)
        if left < 1:
            raise TooManyRequests("too many requests", retry_after_s=max(1, ceil((1 - left) / rate.per_s)))
        buckets[name] = left - 1, now_s
        buckets.move_to_end(name)
        if len(buckets) > self._names_max:
            buckets.popitem(last=False)

    def give_back(self, name: str) -> None:
        """Undo the last ``take`` from the named bucket."""
        if (known := self._buckets.get(name)) is not None:
            self._buckets[name] = known[0] + 1, known[1]


def address_name(host: str) -> str:
    """Return the bucket name of a source address. An IPv6 customer has a whole /64, which shares a bucket."""
    try:
        address = ipaddress.ip_address(host.partition("%")[0])
    except ValueError:
        return host
    if isinstance(address, ipaddress.IPv4Address):
        return host
    if address.ipv4_mapped is not None:
        return str(address.ipv4_mapped)
    return str(ipaddress.IPv6Network((address, 64), strict=False))
