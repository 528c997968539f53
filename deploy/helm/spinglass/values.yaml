# An agent on every node. It is a member by the node's own address: gossip is UDP from node to node.

image:
  repository: spinglass
  tag: ""                # the chart's appVersion
  pullPolicy: IfNotPresent

# The secret that holds the group's key as group.key:
#   spinglass keygen --group group.key
#   kubectl create secret generic spinglass-group --from-file=group.key
groupKeySecret: spinglass-group

# The UDP port of gossip, on every node.
port: 7710

# The port at which every node's address serves /metrics to a Prometheus, such as 9780. Without it
# each agent serves /metrics on loopback only.
metricsPort: null

# Where on a node its agent keeps who it is and whom it knew.
stateFolder: /var/lib/spinglass

# The number of agents that must see each other before the fleet's store is created: more than half
# of the nodes. From 2 on, a pod is ready only when /readyz is, so that a rolling update waits until
# the store has caught up. Leave it out on a single node.
storeExpect: null

# The rest of the agent's settings, as `spinglass agent --print-config` explains them.
settings: |
  region = "/k8s"
  log_format = "json"

  [attributes]
  platform = "kubernetes"

# An idle agent takes about 30 MiB. The limit covers all that an agent may hold at once: packets for
# repair (32 MiB, or 128 while an agent catches up), objects (64 MiB), outgoing messages (20 MiB), and
# the clients of its SQL and HTTP servers.
resources:
  requests:
    cpu: 10m
    memory: 32Mi
  limits:
    memory: 512Mi

# Every node, those that run nothing else included.
tolerations:
  - operator: Exists
nodeSelector: {}
priorityClassName: system-node-critical
