"""Access control for the shared MQTT broker: Mosquitto's access control list and passwords, and keys for the nodes.

``recarga access`` writes these files, and updates the files as the nodes create points. Each node is a user of the
broker, and may publish only about itself and its own points.

The list names every point, because a pattern can't: a point's id is a single level of a topic
(``pontos/server1.centro-01/reserva``), and MQTT's wildcards match whole levels, not "every point of server1".
"""
