name: trips
description: Trips of two to four stops at three nodes.
extends: short_visits
network: {nodes: 3, points_per_node: 30}
fleet:
  classes:
    - name: traveller
      trip_share: 1
      lead_s: {uniform: [86400, 2592000]}
      stay_s: 600
      think_s: 0.2
      cancel_share: 0
      trip_give_back_share: 0
