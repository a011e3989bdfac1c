"""ASGI middleware.

A middleware that only passes a request on returns the next application's awaitable, instead of wrapping the awaitable
in another coroutine.
"""
