# The CPU profile of virtual.cpu: default. To renew it: recarga calibrate, on an idle machine; then remove fsync_ms.
version: 1
name: AMD EPYC, Python 3.14.8
loop_us:
  wake: 50.04
  read: 288.57
  reserve: 200.71
  change: 137.74
  search: 639.35
  search_point: 0.85
  trip: 302.41
  trip_stop: 265.33
  stop_call: 454.44
  response_kb: 62.06
  forward: 381.64
  query: 717.73
  row: 21.84
  gossip_sent: 276.62
  gossip_sent_kb: 0.0
  gossip_received: 70.9
  gossip_received_kb: 146.49
  ocpp: 259.78
  batch: 344.28
  record: 80.5
writer_us:
  batch: 561.53
  record: 46.54
