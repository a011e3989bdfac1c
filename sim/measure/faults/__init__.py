"""What faults and outages did to the requests."""
