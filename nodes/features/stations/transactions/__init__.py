"""Turns the stations' reports of transactions into sessions."""
