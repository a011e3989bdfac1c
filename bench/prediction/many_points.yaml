name: many_points
description: Drivers search among 2,000 points, reserve, charge and cancel.
extends: short_visits
network: {points_per_node: 2000}
