"""Fault points, after FoundationDB's BUGGIFY.

The laboratory makes allowed but rare events happen often, such as a full mailbox or a late timer, so that the code
handling such events is tested.
"""

FAULT_POINTS = {
    "server.full": "A node refuses a request as if too many were in flight: 503, nothing was done.",
    "mailbox.full": "A mailbox refuses a request as if it were full: 429, nothing was done.",
    "journal.no_room": "A mailbox pauses for one loop turn between two messages, as if the journal were full.",
    "journal.late": "The journal writes a batch one loop turn later. Nothing depends on when a batch is written.",
    "answers.forget": "Responses are evicted from memory as soon as they are durable. They are read from the store then.",
    "answers.look_up": "The store is read for a key that it cannot hold: slower, with the same result.",
    "point.look_again": "The store is read again for a request, as if the point had changed meanwhile.",
    "point.expire": "A request's deadline passes in the mailbox: 503, it was not begun.",
    "alarms.early": "A timer fires early, as clocks may do. The callback checks the clock and sets it again.",
    "alarms.late": "A timer fires up to a second late, as in a busy loop. Commands first apply what is due.",
    "alarms.compact": "The heap of timers is rebuilt without its replaced entries, as when there are many of them.",
    "gossip.skip": "A flush is skipped; its changes go with the next one. Gossip has no guaranteed cadence.",
    "gossip.no_digest": "A digest is sent later. Its content doesn't depend on time.",
    "gossip.again": "A node publishes all its points again, as after a reconnect. Views ignore known versions.",
    "peers.no_answer": "A peer's response is lost after the peer has acted, as in any network: the outcome is unknown.",
    "store.unreadable": "A read of the database fails, as without a free connection: 503, and the node goes on.",
}
"""The fault points, each with the reason why the fault is within the contract."""
