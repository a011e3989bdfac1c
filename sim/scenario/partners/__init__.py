"""The keys about companies, their partners, and outside parties."""
