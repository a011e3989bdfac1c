"""Outside parties of OCPI in a virtual run. ``sim.audit.parties`` describes their record."""
