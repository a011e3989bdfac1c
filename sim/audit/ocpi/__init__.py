"""P16: what outside parties have allowed and received."""
