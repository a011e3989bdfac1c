# The CPU profile of virtual.cpu: default. To renew it: recarga calibrate, on an idle machine; then remove fsync_ms.
version: 1
name: Intel(R) Xeon(R) Processor @ 2.60GHz, Python 3.11.7
loop_us:
  wake: 171.32
  read: 246.33
  reserve: 105.94
  change: 108.52
  search: 441.2
  search_point: 2.41
  trip: 256.16
  trip_stop: 126.79
  stop_call: 191.41
  response_kb: 30.71
  forward: 345.97
  query: 1008.22
  row: 30.79
  gossip_sent: 0.0
  gossip_sent_kb: 227.61
  gossip_received: 41.95
  gossip_received_kb: 141.63
  ocpp: 185.25
  batch: 300.22
  record: 43.68
writer_us:
  batch: 362.06
  record: 18.2
