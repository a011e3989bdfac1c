"""Authentication and authorization: keys, tokens, permissions, rate limits.

This package may import ``nodes.util`` and everything below that package.
"""
