"""What keeps programs for released versions working: the tables of old names, and code that was replaced.

Nothing else imports this package, except to install the import hook.
"""
