"""The routes of partners and statements."""
