"""Outside parties of OCPI in a virtual run. ``sim.audit.ocpi`` describes their record."""
