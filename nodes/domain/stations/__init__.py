"""Stations, cards, transactions and meter readings."""
