"""Tests of the repository as a whole: the manual, versions, dependencies, imports and released names."""
