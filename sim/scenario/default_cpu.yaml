# The CPU profile of virtual.cpu: default. To renew it: recarga calibrate, on an idle machine; then remove fsync_ms.
version: 1
name: Intel(R) Xeon(R) Processor @ 2.60GHz, Python 3.11.7
loop_us:
  wake: 78.96
  read: 257.1
  reserve: 176.29
  change: 191.82
  search: 441.25
  search_point: 2.3
  trip: 440.73
  trip_stop: 228.68
  stop_call: 275.39
  response_kb: 20.68
  forward: 247.71
  query: 1177.15
  row: 31.62
  gossip_sent: 0.0
  gossip_sent_kb: 377.67
  gossip_received: 37.76
  gossip_received_kb: 189.96
  ocpp: 255.94
  batch: 35.15
  record: 9.46
writer_us:
  batch: 216.12
  record: 28.79
