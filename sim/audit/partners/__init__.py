"""P14, and the part of P12 about partners."""
