# The CPU profile of virtual.cpu: default. To renew it: recarga calibrate, on an idle machine; then remove fsync_ms.
version: 1
name: Intel(R) Xeon(R) Processor @ 2.60GHz, Python 3.11.7
loop_us:
  wake: 67.21
  read: 239.87
  reserve: 151.71
  change: 165.8
  search: 402.59
  search_point: 2.09
  trip: 507.63
  trip_stop: 181.47
  stop_call: 282.56
  response_kb: 21.66
  forward: 299.56
  query: 1264.46
  row: 37.51
  gossip_sent: 64.81
  gossip_sent_kb: 89.43
  gossip_received: 183.0
  gossip_received_kb: 10.19
  ocpp: 262.21
  batch: 15.13
  record: 20.66
writer_us:
  batch: 178.47
  record: 24.1
