"""Tariffs: their versions, the choice of the tariff that applies, and the cost of a charge."""
