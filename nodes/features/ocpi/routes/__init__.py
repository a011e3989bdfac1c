"""The OCPI routes for operators and for outside parties."""
