"""The command ``recarga up``, and the contents of its network."""
