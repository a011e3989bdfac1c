"""Outside OCPI parties in a virtual run. ``sim.audit.ocpi.records`` describes the record of these parties."""
