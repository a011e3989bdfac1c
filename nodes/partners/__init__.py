"""Partners: drivers of one company charge at the points of another, and the two settle monthly."""
