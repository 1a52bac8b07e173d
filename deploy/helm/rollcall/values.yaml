# The image of deploy/Dockerfile, in a registry that the cluster can read.
image: rollcall:local

# Nodes. Each one holds all entities, so three tolerate the loss of two.
replicas: 3

# Secret with the file cluster.key. Anyone who can read it can add members to the cluster.
clusterKeySecret: rollcall-cluster-key

# Only an init container sees that Secret, so `kubectl exec` gives nobody the key. Only a pod with an empty volume
# needs the Secret, and you can delete it in between. Run the commands that need the key on your own machine.
# false: every node has the key.
keylessNodes: true

# Settings of all nodes, nested or with dots. deploy/config/default.toml explains them. For example:
#   access:
#     open_networks: [10.20.0.0/16]
#     issuers:
#       - issuer: https://login.example.org
#         audiences: [https://rollcall.example.org]
#     grants:
#       - claims: {groups: staff}
#         scopes: [search]
#   security.cors_origins: [https://example.org]
# The pods get the token of their service account if an issuer here names its files, as in docs/login.md.
settings: {}

# Secret whose keys become variables of all nodes, for settings that are secrets: ROLLCALL_ALERTS_WEBHOOK_URL,
# ROLLCALL_ALERTS_WEBHOOK_SECRET, ROLLCALL_ALERTS_RECEIVERS and ROLLCALL_LINKS_REGISTRIES. Lists of tables are JSON.
settingsSecret: ""

# Secret with the file node.toml, which becomes the settings file of all nodes. Alert receivers in it change without a
# restart. Both values above override it.
settingsFileSecret: ""

# Port that serves /metrics without a token, on each pod and on the service NAME-nodes. 0: none.
metricsPort: 0

# Port of the relay on each pod and on the service NAME. 0: no relay. For callers outside Kubernetes, also set relay.public_url.
relayPort: 0

# Annotations of the service NAME, for example for a cloud's load balancer. docs/deploy.md has those for GKE.
serviceAnnotations: {}

# Annotations of the service NAME-nodes, for example for Prometheus.
nodesServiceAnnotations: {}

# Time that a node has to move its sessions and close its store, before Kubernetes kills it.
terminationGracePeriodSeconds: 30

# Options for Node.js, such as --max-old-space-size=2048, as a text or a list.
nodeOptions: ""

# Size of the volume of each node.
storage: 10Gi

# Enough for 33 000 entities. The capacity grows with the memory limit: 4Gi are enough for 125 000.
resources:
  requests:
    cpu: 500m
    memory: 1Gi
  limits:
    memory: 1Gi

# A watcher that lists the Services with rollcall annotations; docs/fleet.md has the annotations.
watcher:
  enabled: false
  # Reads only this namespace, with a Role instead of a ClusterRole. "": all.
  namespace: ""
  # Secret whose keys become variables of the watcher: ROLLCALL_TOKEN, and CHECK_… for headers. Anybody who can
  # annotate a Service can read the latter. Without a token, the watcher can register only in an open cluster.
  secret: ""
  # By team, the namespaces whose Services may be registered for it, as with --team. "*": all. ROLLCALL_TOKEN in the
  # secret needs a token of each team, separated by commas. For example:
  #   payments: [shop, billing]
  teams: {}
  # Namespaces in which the annotation rollcall.callable counts, as with --callable-in. "*": all. Needs the token of a
  # team in the secret. Anybody who can annotate a Service there can send callers to any address that the watcher reaches.
  callableIn: []
  # Those of them in which annotations may also ask for people's logins and keys, as with --logins-in. Anybody who can
  # annotate a Service there can receive what people connect.
  loginsIn: []
  # Size of the volume for its key, from which the ids of its entries derive, and for the logins of callers.
  storage: 1Gi
  # Enough for 1,000 Services.
  resources:
    requests:
      cpu: 100m
      memory: 256Mi
    limits:
      memory: 256Mi
