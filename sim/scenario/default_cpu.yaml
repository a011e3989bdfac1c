# The CPU profile of virtual.cpu: default. To renew it: recarga calibrate, on an idle machine; then remove fsync_ms.
version: 1
name: Intel(R) Xeon(R) Processor @ 2.60GHz, Python 3.11.7
loop_us:
  wake: 124.19
  read: 293.58
  reserve: 127.23
  change: 120.43
  search: 444.37
  search_point: 2.23
  trip: 175.56
  trip_stop: 222.75
  response_kb: 32.06
  forward: 242.32
  query: 1025.18
  row: 25.34
  gossip_sent: 0.0
  gossip_sent_kb: 220.87
  gossip_received: 60.35
  gossip_received_kb: 114.85
  ocpp: 187.93
  batch: 149.35
  record: 29.51
writer_us:
  batch: 262.85
  record: 20.42
