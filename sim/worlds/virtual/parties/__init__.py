"""Outside OCPI parties in a virtual run. ``sim.audit.ocpi`` describes the record of these parties."""
