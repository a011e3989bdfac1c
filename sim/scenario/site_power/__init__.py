"""The keys about sites: their chargers, demand, power and costs."""
