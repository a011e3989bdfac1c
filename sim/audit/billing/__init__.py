"""P9: tariffs, costs and bills."""
