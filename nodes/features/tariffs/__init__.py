"""Named tariffs, groups of drivers and quotes (docs/guides/write_a_tariff.md)."""
