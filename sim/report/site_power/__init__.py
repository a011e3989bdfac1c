"""The report's words and tables about the power and the money of sites."""
