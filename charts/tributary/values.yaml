# Values of the chart tributary. Generated from charts/values.ts by `make generate`; values.schema.json says
# what each may be, and unknown names are refused.

# Container images.
image:
  # Image of operator and hub.
  operator:
    # Repository, with the registry in front.
    repository: tributary/operator
    # Tag. Empty: the chart's appVersion.
    tag: ""
    # Digest, sha256:HEX. When given it decides, not the tag.
    digest: ""
    # When nodes pull the image.
    pullPolicy: IfNotPresent
  # Image of all pods on edge nodes.
  edgeAgent:
    # Repository, with the registry in front.
    repository: tributary/edge-agent
    # Tag. Empty: the chart's appVersion.
    tag: ""
    # Digest, sha256:HEX. When given it decides, not the tag.
    digest: ""
    # When nodes pull the image.
    pullPolicy: IfNotPresent

# Secrets in the namespace of installation to pull the images with. Training pods and edge controllers take
# theirs from the FederatedRound (spec.template.imagePullSecrets), collectors from
# collector.imagePullSecrets.
imagePullSecrets: []

# Log level of operator and hub.
logLevel: info

# The operator: turns manifests into training pods, round plans and statuses.
operator:
  # Operators; one is the leader, the others wait to take over.
  replicas: 1
  # The operator's lease. The defaults are those of K3s' own controllers; raise them where an API server is
  # away for longer.
  leaderElection:
    # How long the others wait for a leader that they do not hear, also after a crash.
    leaseDurationSeconds: 45
    # How long the leader tries to renew its lease before it gives up and starts anew. Less than
    # leaseDurationSeconds.
    renewDeadlineSeconds: 30
    # Time between two attempts to get or renew the lease. Less than renewDeadlineSeconds.
    retryPeriodSeconds: 2
  # How long the API server may take for one answer.
  requestTimeoutSeconds: 60
  # Resources of the container.
  resources:
    # What the pod is guaranteed, for example cpu: 500m, memory: 256Mi.
    requests:
      cpu: 50m
      memory: 128Mi
    # What the pod may use at most.
    limits:
      memory: 512Mi
  # Labels of the nodes it may run on.
  nodeSelector: {}
  # Taints that it tolerates.
  tolerations: []
  # Affinity of the pod, as in a pod manifest.
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions:
              - key: node-role.kubernetes.io/edge
                operator: DoesNotExist
  # PriorityClass of the pods. Empty: the cluster's default.
  priorityClassName: ""
  # Annotations of the pod.
  podAnnotations: {}
  # The service account that the chart makes.
  serviceAccount:
    # Annotations of the service account.
    annotations: {}

# The hub: takes updates, merges them, keeps and hands out model versions.
hub:
  # Required. host:port at which edge nodes reach the Service tributary-hub, for example 203.0.113.10:30843.
  # The only address outside its zone that an edge node is given.
  address: ""
  # The Service tributary-hub, port 8443.
  service:
    # How the hub is reached from the edge. ClusterIP: by means of your own.
    type: NodePort
    # Port on every node, for type NodePort; within the cluster's NodePort range.
    nodePort: 30843
    # Annotations of the Service, for example for a load balancer.
    annotations: {}
  # The hub's volume.
  persistence:
    # Where accepted updates, merged models and published versions are kept. EmptyDir: lost when the pod is
    # deleted or moves, for trials only. HostPath: pin the hub to one node with hub.nodeSelector.
    type: PersistentVolumeClaim
    # Size of the PersistentVolumeClaim, and limit of the EmptyDir.
    size: 10Gi
    # Storage class of the PersistentVolumeClaim. Empty: the cluster's default.
    storageClassName: ""
    # Folder of type HostPath: must exist on the node and belong to user 65532.
    hostPath: /var/lib/tributary-hub
    # True: the PersistentVolumeClaim is left in place when the chart is uninstalled.
    keep: true
  # The https sources that an EdgeModel may name: `https://host[:port][/path]` allows that path and all below
  # it, `https://*.example.com` all subdomains, `*` everything. Empty: only ConfigMaps. Link-local addresses
  # are always denied.
  allowedSources:
    - "*"
  # Credentials for spec.publishTo of EdgeModels: Secrets in the namespace of installation. The hub speaks to
  # no other servers there. Changed Secrets count within minutes, without a restart.
  publish:
    # Secret of type kubernetes.io/dockerconfigjson, with an entry for each registry that a storageUri with
    # oci:// may name. An entry without a user is for a registry that asks for none; an address with http://
    # in front is spoken to without TLS. Empty: none.
    registrySecret: ""
    # Secret for every storageUri with s3://, with AWS_ACCESS_KEY_ID and AWS_SECRET_ACCESS_KEY, and if needed
    # AWS_SESSION_TOKEN, AWS_REGION (us-east-1) and AWS_ENDPOINT_URL, the address of a server that is not of
    # AWS. Empty: none.
    s3Secret: ""
  # How long nodes keep serving a model whose EdgeModel no longer exists although the hub saw no deletion, as
  # after a restore. Its versions stay on the hub.
  orphanGraceSeconds: 3600
  # Resources of the container.
  resources:
    # What the pod is guaranteed, for example cpu: 500m, memory: 256Mi.
    requests:
      cpu: 100m
      memory: 256Mi
    # What the pod may use at most.
    limits:
      memory: 3Gi
  # Labels of the nodes it may run on.
  nodeSelector: {}
  # Taints that it tolerates.
  tolerations: []
  # Affinity of the pod, as in a pod manifest.
  affinity:
    nodeAffinity:
      requiredDuringSchedulingIgnoredDuringExecution:
        nodeSelectorTerms:
          - matchExpressions:
              - key: node-role.kubernetes.io/edge
                operator: DoesNotExist
  # PriorityClass of the pods. Empty: the cluster's default.
  priorityClassName: ""
  # Annotations of the pod.
  podAnnotations: {}
  # The service account that the chart makes.
  serviceAccount:
    # Annotations of the service account.
    annotations: {}

# The agents: one on every edge node, loads published versions and answers predictions.
agent:
  # False: no agents, so models are trained and published but served nowhere.
  enabled: true
  # True: agents serve on the node's own addresses. False: on the pod's address only.
  hostNetwork: true
  # Port of the Open Inference Protocol on the node.
  port: 8000
  # TLS on the agents' port. Collectors get what they need of it from the operator.
  tls:
    # Secret in the namespace of installation. It has tls.crt and tls.key, and should have ca.crt. Empty:
    # plain HTTP.
    secretName: ""
  # Bearer tokens on the agents' port. Collectors get what they need of it from the operator.
  tokens:
    # Secret in the namespace of installation. It has the keys inference, feedback or both, with one token
    # per line. Without feedback, /feedback takes an inference token. Empty: no authentication.
    secretName: ""
  # True: models answer on the node's GPU where the pod has one that gives the CPU's answers. The log says
  # where each answers.
  gpu: false
  # RuntimeClass of the serving pods, such as one that gives them the node's GPU driver. Empty: the node's
  # default.
  runtimeClassName: ""
  # Folder on the node for the model store; made when absent, kept on uninstall.
  storePath: /var/lib/tributary
  # How an upgrade reaches the agents. RollingUpdate: by itself, node after node. OnDelete: each when
  # somebody deletes its pod; `helm upgrade --wait` then does not wait for them.
  updateStrategy: RollingUpdate
  # Agents that may be away at once during a RollingUpdate, unreachable nodes included.
  maxUnavailable: 50%
  # Resources of the container.
  resources:
    # What the pod is guaranteed, for example cpu: 500m, memory: 256Mi.
    requests:
      cpu: 50m
      memory: 128Mi
    # What the pod may use at most.
    limits:
      memory: 512Mi
  # Labels of the nodes that get an agent. Of a label `node-role.kubernetes.io/…` that is given without a
  # value only the name counts.
  nodeSelector:
    node-role.kubernetes.io/edge: ""
  # Taints that it tolerates.
  tolerations:
    - key: node-role.kubernetes.io/edge
      operator: Exists
  # Affinity of the pod, as in a pod manifest.
  affinity: {}
  # PriorityClass of the pods. Empty: the cluster's default.
  priorityClassName: ""
  # Annotations of the pod.
  podAnnotations: {}
  # The service account that the chart makes.
  serviceAccount:
    # Annotations of the service account.
    annotations: {}
  # The agent's second pod, which fetches published versions for the one that serves. What is not here is as
  # for the agent.
  fetcher:
    # Resources of the container.
    resources:
      # What the pod is guaranteed, for example cpu: 500m, memory: 256Mi.
      requests:
        cpu: 10m
        memory: 64Mi
      # What the pod may use at most.
      limits:
        memory: 256Mi
    # Annotations of the pod.
    podAnnotations: {}

# The training pods, which the operator makes in the namespaces of FederatedRounds.
training:
  # Folder on edge nodes that holds a folder for each campaign: finished updates, what a strategy keeps on
  # the node, and what an edge controller there has accepted. Made when absent, kept on uninstall. Must not
  # lie within agent.storePath.
  storePath: /var/lib/tributary-campaigns

# The collectors, which the operator makes for each DeviceProfile with sensors, in its namespace: one on
# every node that it selects.
collector:
  # Folder on edge nodes that holds a folder of readings for each DeviceProfile. Made when absent, kept when
  # sensors or the chart go.
  storePath: /var/lib/tributary-readings
  # True: collectors use the node's network, so that 127.0.0.1 is a broker of the node itself. False: that of
  # pods.
  hostNetwork: true
  # Resources of the container.
  resources:
    # What the pod is guaranteed, for example cpu: 500m, memory: 256Mi.
    requests:
      cpu: 20m
      memory: 128Mi
    # What the pod may use at most.
    limits:
      memory: 384Mi
  # Taints that they tolerate.
  tolerations:
    - key: node-role.kubernetes.io/edge
      operator: Exists
  # PriorityClass of the pods. Empty: the cluster's default.
  priorityClassName: ""
  # Secrets to pull the image with, in the namespace of each DeviceProfile with sensors.
  imagePullSecrets: []

# Proxies for outbound connections. The API server is always reached directly.
proxy:
  # HTTP proxy, http://host:port, that edge nodes take to the hub; TLS goes through it untouched. Connections
  # within a zone never take it. Empty: none.
  edge: ""
  # HTTP proxy, http://host:port, that the hub takes to https servers that hold models or take copies of
  # them. Empty: none.
  hub: ""
  # What the hub reaches without its proxy: names with all below them, addresses, and ranges such as
  # 10.0.0.0/8.
  exceptions: []

# Certificate authorities that the hub trusts beside the public ones, for https servers that hold models or
# take copies of them. Edge nodes need none: they trust the hub by its own.
authorities:
  # ConfigMap in the namespace of installation that holds certificates in PEM. Empty: none.
  configMap: ""
  # Key of the ConfigMap.
  key: ca.crt

# NetworkPolicies for the operator and the hub. They need a network plugin that enforces them.
networkPolicy:
  # True: the operator and the hub accept and open only the connections that these values allow, and DNS.
  enabled: false
  # TCP ports that the operator and the hub may connect to, at any address. Must include the port in `kubectl
  # get endpointslice kubernetes`, such as 16443 on MicroK8s.
  apiServerPorts:
    - 443
    - 6443
  # Peers, as in a NetworkPolicy, that may read metrics on port 8080. By default every pod. Empty: none.
  metricsFrom:
    - namespaceSelector: {}
  # Peers that may connect to the hub's port 8443 besides the operator. A NodePort or load balancer may
  # replace the edge node's address with its own. Empty: all.
  hubFrom: []
  # More egress rules of the hub, for model sources, registries, buckets and its proxy. By default everything
  # but link-local addresses. Empty: none. It cannot close apiServerPorts, which include 443: restrict model
  # sources with hub.allowedSources.
  hubEgress:
    - to:
        - namespaceSelector: {}
        - ipBlock:
            cidr: 0.0.0.0/0
            except:
              - 169.254.0.0/16
        - ipBlock:
            cidr: ::/0
            except:
              - fe80::/10

# The CustomResourceDefinitions.
crds:
  # True: the chart installs and upgrades the CRDs.
  install: true
  # True: `helm uninstall` leaves the CRDs, and with them every manifest, in place.
  keep: true

# Helm's own place for values shared between charts, when this one is a dependency; nothing here is read.
global: {}
