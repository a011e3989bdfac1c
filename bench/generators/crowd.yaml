# One crowd asks one node for one window. The benchmark sets the number of drivers.
name: crowd
time: {duration_s: 6s}
network: {nodes: 1, points_per_node: 1}
fleet:
  crowds: [{drivers: 500, at_s: 5s}]
client: {timeout_ms: 30s}
generator: {late_ms_p99_max: 30000}  # slow sending is the result here, and must not make the run invalid
