"""The routes of waiting lines, and of requests about several points or bookings."""
