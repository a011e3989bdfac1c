"""The routes for operators, and those for outside parties."""
