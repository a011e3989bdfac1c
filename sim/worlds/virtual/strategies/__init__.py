"""The alternatives to the mailbox, built in or written by a user."""
