"""P7: views, membership and searches come to agree."""
