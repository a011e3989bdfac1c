"""Parts of ``python -m bench stalls``."""
