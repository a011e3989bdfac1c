"""The output of ``recarga show`` for each kind of file."""
