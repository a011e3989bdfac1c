"""A user's own code in a scenario: strategies, behaviours and checks (docs/guides/bring_your_own_code.md).

``loading`` finds a function by its address, and ``mistakes`` tells the user where the function went wrong.

This package may import the scenario and everything below the scenario.
"""
