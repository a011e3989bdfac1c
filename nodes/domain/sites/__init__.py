"""Sites, and the power that their points are allotted."""
