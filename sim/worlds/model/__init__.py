"""A world without nodes: the same points under the same rules, used by the vehicles directly.

There are no messages, disks or gossip, so requests take no time and never fail. This world shows who gets a
charger, when, for how long and at what price.

==============  =======================================================
``points``      the points, changed by the domain's own rules
``places``      search for points by place
``trips``       trips with several stops
``client``      answers the fleet's requests at once
``tables``      the databases that a run leaves for its report
==============  =======================================================
"""
