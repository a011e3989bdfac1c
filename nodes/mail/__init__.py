"""Mail to drivers about their bookings, and the contacts that it goes to."""
