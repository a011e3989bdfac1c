"""Bills, and the usage that they price."""
