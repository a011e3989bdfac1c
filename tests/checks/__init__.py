"""Programs that check the source, for ``make check``, ``make reach`` and releases, with their data and their tests."""
