"""Cards and app tags: who may charge at a station."""
