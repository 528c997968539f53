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

# The key of the label on the nodes whose agents are the store's servers, such as spinglass-server.
# Only they vote, and they are updated one at a time; all other agents are clients. Label three or
# five nodes that stay:
#   kubectl label node n1 n2 n3 spinglass-server=true
# Without it, the agents choose the voters among all nodes.
storeServerLabel: null

# The number of agents that must see each other before the fleet's store is created: more than half
# of the servers, or of the nodes if there are no servers. From 2 on, a pod is ready only when
# /readyz is, so that a rolling update waits until the store has caught up. Leave it out on a single
# node.
storeExpect: null

# A secret with the key `token`. With it, ordinary pods reach the HTTP API of their own node's agent
# at http://RELEASE-http.NAMESPACE.svc:7780, and send the token with every request:
#   kubectl create secret generic spinglass-http --from-literal=token="$(openssl rand -hex 24)"
# The port is then open on each node's address, without TLS. Without the secret, only pods with
# `hostNetwork` reach the agent, at 127.0.0.1.
httpTokenSecret: null

# The rest of the agent's settings, as `spinglass agent --print-config` explains them.
settings: |
  region = "/k8s"
  log_format = "json"

  [attributes]
  platform = "kubernetes"

# The request covers an idle agent. The limit leaves room for all that an agent may hold at once:
# packets for repair (32 MiB, or 128 while an agent catches up), objects (64 MiB), outgoing messages
# (20 MiB), items (64 MiB), the store (64 MiB of keys, 16 MiB of history, 64 MiB of log, and a
# snapshot while it is saved or sent), and the clients of its SQL and HTTP servers. MQTT is not
# covered: at its limits it takes up to 1 GiB more, for queues, subscriptions and retained messages.
resources:
  requests:
    cpu: 10m
    memory: 32Mi
  limits:
    memory: 1Gi

# Every node, those that run nothing else included.
tolerations:
  - operator: Exists
nodeSelector: {}
# By default system-node-critical in the namespace kube-system, and none elsewhere: on GKE, that class
# creates no pods in a namespace without a quota for it.
priorityClassName: null
