"""The routes of drivers' accounts, and of signing in."""
