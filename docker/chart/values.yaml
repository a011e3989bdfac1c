# See docs/guides/deploy_on_kubernetes.md. Required: image, database.secret and one node.

# The image of docker/Dockerfile in your registry, with a tag or a digest.
image: ""
imagePullSecrets: [] # [{name: registry}]

# An existing Secret with PostgreSQL's URL, such as CloudNativePG's <cluster>-app. Each node has a schema of its own.
database:
  secret: ""
  key: uri

# The nodes, by id. All of a node's settings are optional.
nodes: {}
#  server1:
#    host: server1.example.org # creates an Ingress
#    tlsSecret: server1-tls # its certificate
#    points: "" # the text of a points file in YAML: --set-file nodes.server1.points=points.yaml
#    database: {secret: another-app}
#    env: {RECARGA_METERING: drivers}

# Processes of each node: one serves, the others are standbys.
processes: 2
# For each process. A standby needs as much as the one that serves. A CPU limit would slow takeovers down.
# 5,000 connected stations take over 400 MB.
resources:
  requests: {cpu: 250m, memory: 256Mi}

# The networks of the pods of HAProxy and of your ingress controller. Without them, all callers have the proxy's
# address, and share its limits. Any pod in these networks can claim another address.
trustedProxies: [] # [10.244.0.0/16]

# Each process's volume for one small file, by which it tells a failover from a restore (docs/guides/back_up_and_restore.md).
# Kubernetes can't change these values for an installed node.
witness:
  size: 1Gi # the least that many providers offer; "": no volume, so the file is lost with its pod
  storageClass: "" # by default, the cluster's default class

history:
  keep: "" # such as 400d; by default, everything
  archiveClaim: "" # an existing PersistentVolumeClaim (ReadWriteMany) for the archives; required with keep

# For all processes: variables that `recarga node --help` names, and files such as a database's certificate authority.
env: {}
envFrom: [] # [{secretRef: {name: webhooks}}]
volumes: []
volumeMounts: []

ingress:
  className: ""
  # WebSockets need no annotation with most controllers. Nodes ping every 30 s: allow idle connections for 60 s or more.
  annotations: {}

# HAProxy in front of each node. A change here restarts it, and so the stations' connections.
proxy:
  image: haproxy:3.2
  replicas: 2
  resources:
    requests: {cpu: 50m, memory: 128Mi}

# One pod with Mosquitto and the keeper (`recarga access`).
broker:
  # The members of a broker cluster of your own, instead of that Mosquitto (docs/guides/use_a_broker_cluster.md).
  # {id} stands for the node's id.
  urls: [] # ["mqtt://{id}@rabbitmq-0.rabbitmq:1883", "mqtt://{id}@rabbitmq-1.rabbitmq:1883"]
  passwordSecret: "" # an existing Secret with each node's password under its id; by default the keeper's passwords
  image: eclipse-mosquitto:2
  resources:
    requests: {cpu: 20m, memory: 32Mi}
keeper:
  resources:
    requests: {cpu: 20m, memory: 128Mi}

monitoring:
  enabled: false # a PodMonitor and a PrometheusRule, for the Prometheus Operator
  labels: {} # by which your Prometheus selects them, such as {release: kube-prometheus-stack}
  dashboard: false # a ConfigMap for Grafana's sidecar

# For all pods.
nodeSelector: {}
tolerations: []
priorityClassName: ""
# OpenShift assigns ids itself: set the three to null there.
podSecurityContext:
  runAsUser: 10001
  runAsGroup: 10001
  fsGroup: 10001
