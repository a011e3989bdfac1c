"""A site's power without nodes: the model that shares a limit among the plugged-in vehicles, and what each takes in."""
