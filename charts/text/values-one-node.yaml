# Values for a cluster of one node. The operator and the hub may then run on an edge node, beside its agent.
operator:
  affinity: &anyNode
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms: [{ matchExpressions: [{ key: kubernetes.io/hostname, operator: Exists }] }]
  tolerations: &edgeTaint [{ key: node-role.kubernetes.io/edge, operator: Exists }]
hub:
  affinity: *anyNode
  tolerations: *edgeTaint
