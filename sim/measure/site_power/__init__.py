"""The figures of sites: power, energy, costs, and a year like the run."""
