"""The report's words, tables and charts about the power and the money of sites."""
