"""The command ``recarga run``, and its options."""
