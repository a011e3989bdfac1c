"""P13: the circuits and the energy balance of sites."""
