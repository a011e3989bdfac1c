"""The regression gate, which judges two load tests by their observations (docs/guides/sweep_and_compare.md).

=================  =========================================================================
``sources``        the sorts of observation, with their units and margins
``lasting_harm``   the first rule: clearly more observations of a slice exceed a threshold
``swaps``          how strong a difference chance alone brings about
``short_harm``     the second rule: a handful of drivers met something far worse
``totals``         the figures that only a whole run has
``findings``       a harm in the figures and words that users know
``judging``        from the rules to the verdict on one setting
=================  =========================================================================
"""
