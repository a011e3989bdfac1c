"""The power of sites: their definitions, prices and loads, and the model that shares a limit without nodes."""
