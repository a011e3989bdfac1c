"""What a node is asked, and by whom."""
