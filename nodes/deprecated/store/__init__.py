"""The store of 0.1.0 and 0.2.0 made its rows from events. Programs that append events without their records still need that."""
