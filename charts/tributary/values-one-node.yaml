# Generated from charts/ by `make generate`. Do not edit.
# Values for a cluster of one node. The operator and the hub may then run on an edge node, beside its agent.
operator:
  affinity: null
  tolerations: [{ key: node-role.kubernetes.io/edge, operator: Exists }]
hub:
  affinity: null
  tolerations: [{ key: node-role.kubernetes.io/edge, operator: Exists }]
