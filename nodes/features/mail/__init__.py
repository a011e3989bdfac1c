"""Mail to drivers about their bookings, and the drivers' contacts."""
