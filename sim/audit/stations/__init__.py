"""P11: the energy that charging stations have counted."""
