"""Trips: stops on several nodes, all reserved or none, by two-phase commit with presumed abort.

``coordinator`` makes the decision and sends it to the owners of the stops; ``preparation`` asks the owners to
prepare them; ``participant`` is the owners' side and asks for decisions that have not arrived. ``service``
joins them for the node, and ``routes`` and ``schemas`` are what HTTP sees.
"""
