"""Records and rules of partners: agreements, contracts, and the bills that companies owe each other."""
