"""Builds the manual: its generated pages (``reference``) and its site (``site``). No part of the installed package."""
