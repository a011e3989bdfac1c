"""Search over the points of all nodes: ``index`` by filters, ``places`` by location, ``text_search`` by words."""
