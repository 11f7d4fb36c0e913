# Values of the tributary chart. Generated from charts/values.ts by `make generate`. values.schema.json
# defines the allowed values; unknown keys are rejected.

# Container images.
image:
  # Image of the operator and the hub.
  operator:
    # Image repository, including the registry. The default names the imported archive, and cannot be pulled.
    repository: tributary.invalid/operator
    # Image tag. Empty: the chart's appVersion.
    tag: ""
    # Image digest, sha256:HEX. Overrides the tag.
    digest: ""
    # Image pull policy.
    pullPolicy: IfNotPresent
  # Image of all pods on edge nodes.
  edgeAgent:
    # Image repository, including the registry. The default names the imported archive, and cannot be pulled.
    repository: tributary.invalid/edge-agent
    # Image tag. Empty: the chart's appVersion.
    tag: ""
    # Image digest, sha256:HEX. Overrides the tag.
    digest: ""
    # Image pull policy.
    pullPolicy: IfNotPresent

# Image pull Secrets in the release namespace. Training pods and edge controllers use
# spec.template.imagePullSecrets of the FederatedRound; collectors use collector.imagePullSecrets.
imagePullSecrets: []

# Log level of the operator and the hub.
logLevel: info

# The operator, which turns manifests into training pods, round plans and statuses.
operator:
  # Number of replicas. One is the leader; the others are on standby. Use 2 if there are two cloud nodes:
  # while no replica runs, Kubernetes may be unable to delete any namespace.
  replicas: 1
  # Leader election of the operator. The defaults match the K3s controllers; raise them if API server outages
  # last longer.
  leaderElection:
    # How long standby replicas wait before taking a lease that is not renewed, such as after a crash.
    leaseDurationSeconds: 45
    # How long the leader retries renewing its lease before it restarts. Must be less than
    # leaseDurationSeconds.
    renewDeadlineSeconds: 30
    # Interval between attempts to acquire or renew the lease. Must be less than renewDeadlineSeconds.
    retryPeriodSeconds: 2
  # Timeout of each API server request.
  requestTimeoutSeconds: 60
  # Ended CampaignRecords to keep per EdgeModel, and per namespace for campaigns without a model.
  campaignRecordLimit: 50
  # Compute resources of the container.
  resources:
    # Guaranteed resources, such as cpu: 500m, memory: 256Mi.
    requests:
      cpu: 50m
      memory: 128Mi
    # Maximum resources allowed.
    limits:
      memory: 512Mi
  # Node selector of the pod.
  nodeSelector: {}
  # Tolerations of the pod.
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
  # Security context of the pod. Fields that are missing or null keep their defaults.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  # Security context of the container. Fields that are missing or null keep their defaults.
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop:
        - ALL
  # Annotations of the pod.
  podAnnotations: {}
  # The service account that the chart creates.
  serviceAccount:
    # Annotations of the service account.
    annotations: {}

# The aggregated API behind `kubectl tributary push`, `pull` and `versions`, and the dashboard's lists of
# nodes.
api:
  # If true, the operator serves and registers the API for pushes, pulls and node lists. The API server must
  # reach the operator's pods on port 10250.
  enabled: true

# The twins API, from which applications read the devices' latest predictions. Callers need the ClusterRole
# tributary-twins-reader.
twins:
  # If true, the hub serves the twins API behind the ClusterIP Service tributary-twins, port 8444.
  enabled: true
  # Limits of the twins API. A request beyond them gets status 429.
  limits:
    # Requests per second of one service account, with bursts of twice as many. Also limits the requests from
    # one address that have no recently verified token.
    requestsPerSecond: 100
    # Open streams and unfinished pages. Also limits the connections from one address; all addresses together
    # may have twice as many.
    readers: 512
    # Open streams and unfinished pages of one service account.
    readersPerAccount: 256

# The hub, which receives and merges updates, and stores and distributes model versions.
hub:
  # The host:port at which edge nodes reach the Service tributary-hub, such as 203.0.113.10:30843. Empty: the
  # address that the installation already uses, or else the node port on the only node that is not an edge
  # node. On a cluster of one node, that node counts.
  address: ""
  # Secret in which a dedicated issuer, such as cert-manager, renews the hub's certificate: tls.crt for the
  # DNS name tributary-hub, tls.key and ca.crt. The operator copies it to tributary-hub-tls, so choose
  # another name. Empty: the operator creates a certificate.
  tlsSecret: ""
  # The Service tributary-hub, port 8443.
  service:
    # Service type. With ClusterIP, you must expose the hub to edge nodes yourself.
    type: NodePort
    # Node port for type NodePort. Must be within the cluster's NodePort range.
    nodePort: 30843
    # Annotations of the Service, for example for a load balancer.
    annotations: {}
  # The hub's volume.
  persistence:
    # Storage for accepted updates, merged models and published versions. EmptyDir is lost with the pod; use
    # it only for trials. With HostPath, pin the hub to one node with hub.nodeSelector.
    type: PersistentVolumeClaim
    # Size of the PersistentVolumeClaim, or size limit of the EmptyDir.
    size: 10Gi
    # Storage class of the PersistentVolumeClaim. Empty: the cluster's default.
    storageClassName: ""
    # Directory for type HostPath. Must exist on the node and belong to user 65532.
    hostPath: /var/lib/tributary-hub
    # If true, the PersistentVolumeClaim, the keys and the certificates are kept when the chart is
    # uninstalled. It applies to the keys and certificates with every type.
    keep: true
  # URLs that the hub may request for the source of an EdgeModel, whatever its scheme, including redirects
  # and token services: `https://host[:port][/path]` allows that path and everything below it,
  # `https://*.example.com` all subdomains, `*` every HTTPS URL. Plain HTTP needs an `http://` entry. Empty:
  # no downloads. Link-local addresses are always denied.
  allowedSources:
    - "*"
  # If true, the hub may read the Secrets tributary-source-https, -registry, -s3 and -huggingface in any
  # namespace, and uses them for the sources of that namespace. If false, all downloads are anonymous.
  sourceSecrets: true
  # Credentials for spec.publishTo of EdgeModels, as Secrets in the release namespace. The hub exports only
  # to servers listed in them. Changes apply within minutes, without a restart.
  publish:
    # Secret of type kubernetes.io/dockerconfigjson with an entry for each registry that an oci:// storageUri
    # may use. An entry without a user means anonymous access; an http:// prefix disables TLS. Empty: none.
    registrySecret: ""
    # Secret for all s3:// storageUris, with AWS_ACCESS_KEY_ID, AWS_SECRET_ACCESS_KEY and optionally
    # AWS_SESSION_TOKEN, AWS_REGION or AWS_DEFAULT_REGION (us-east-1), AWS_ENDPOINT_URL_S3 or
    # AWS_ENDPOINT_URL (for S3-compatible servers) and AWS_S3_ADDRESSING_STYLE. Empty: none.
    s3Secret: ""
  # Export of rounds for a data warehouse. Set both values or neither.
  roundExport:
    # Bucket to which the hub writes the rounds of every campaign as JSON lines, such as
    # s3://warehouse/tributary. Empty: none.
    storageUri: ""
    # Secret for storageUri, with the keys of hub.publish.s3Secret. EdgeModels cannot use it. Empty: none.
    s3Secret: ""
  # How long nodes keep serving a model whose EdgeModel disappeared without the hub seeing a deletion, such
  # as after a restore. Its versions stay on the hub.
  orphanGraceSeconds: 3600
  # Compute resources of the container.
  resources:
    # Guaranteed resources, such as cpu: 500m, memory: 256Mi.
    requests:
      cpu: 100m
      memory: 256Mi
    # Maximum resources allowed.
    limits:
      memory: 3Gi
  # Node selector of the pod.
  nodeSelector: {}
  # Tolerations of the pod.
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
  # Security context of the pod. Fields that are missing or null keep their defaults.
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  # Security context of the container. Fields that are missing or null keep their defaults.
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop:
        - ALL
  # Annotations of the pod.
  podAnnotations: {}
  # The service account that the chart creates.
  serviceAccount:
    # Annotations of the service account.
    annotations: {}

# The agents, one per edge node, which load published versions and serve predictions.
agent:
  # If false, no agents are deployed: models are trained and published but not served.
  enabled: true
  # If true, agents serve on the node's addresses; otherwise only on the pod's address.
  hostNetwork: true
  # Port on which agents serve the Open Inference Protocol.
  port: 8000
  # TLS on the agents' port. The operator copies the keys that collectors need.
  tls:
    # Secret in the release namespace. Must contain tls.crt and tls.key, and should contain ca.crt. Empty:
    # plain HTTP.
    secretName: ""
  # Bearer tokens on the agents' port. The operator copies the keys that collectors need.
  tokens:
    # Secret in the release namespace. Must contain the key inference, feedback or both, with one token per
    # line. Without feedback, /feedback accepts an inference token. Empty: no authentication.
    secretName: ""
  # Models whose .tflite file agents provide to any client that may request predictions, as NAMESPACE/NAME or
  # NAMESPACE/*. A DeviceProfile can offer only these to microcontrollers.
  tfliteDownloads: []
  # If true, models run on the pod's GPU, provided its predictions match the CPU's. The log shows which one
  # each model uses.
  gpu: false
  # RuntimeClass of the serving pods, for example to expose the GPU driver. Empty: the node's default.
  runtimeClassName: ""
  # Host directory of the model store. Created if missing; kept on uninstall.
  storePath: /var/lib/tributary
  # Update strategy of the agents. RollingUpdate: automatically, node by node. OnDelete: when you delete a
  # pod.
  updateStrategy: RollingUpdate
  # Maximum unavailable agents during a RollingUpdate, including unreachable nodes.
  maxUnavailable: 50%
  # If true, a RollingUpdate starts the new agent beside the old one, so that no request is lost.
  # `maxUnavailable` then limits the nodes with two agents, and a node needs the memory for both.
  surge: false
  # Compute resources of the container.
  resources:
    # Guaranteed resources, such as cpu: 500m, memory: 256Mi.
    requests:
      cpu: 50m
      memory: 128Mi
    # Maximum resources allowed.
    limits:
      memory: 512Mi
  # Node selector of the agents. A `node-role.kubernetes.io/…` label with an empty value matches any value.
  nodeSelector:
    node-role.kubernetes.io/edge: ""
  # Tolerations of the pod.
  tolerations:
    - key: node-role.kubernetes.io/edge
      operator: Exists
  # Affinity of the pod, as in a pod manifest.
  affinity: {}
  # PriorityClass of the pods. Empty: the cluster's default.
  priorityClassName: ""
  # Security context of the pod. Fields that are missing or null keep their defaults.
  podSecurityContext:
    seccompProfile:
      type: RuntimeDefault
  # Security context of the container. Fields that are missing or null keep their defaults.
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop:
        - ALL
    runAsUser: 0
  # Annotations of the pod.
  podAnnotations: {}
  # The service account that the chart creates.
  serviceAccount:
    # Annotations of the service account.
    annotations: {}
  # The agent's second pod, which downloads published versions for the serving pod. All other settings are
  # inherited from the agent.
  fetcher:
    # Compute resources of the container.
    resources:
      # Guaranteed resources, such as cpu: 500m, memory: 256Mi.
      requests:
        cpu: 10m
        memory: 64Mi
      # Maximum resources allowed.
      limits:
        memory: 256Mi
    # Annotations of the pod.
    podAnnotations: {}

# The training pods, which the operator creates in the namespaces of FederatedRounds.
training:
  # Host directory with one subdirectory per campaign, for finished updates, strategy state and updates
  # accepted by an edge controller. Created if missing; kept on uninstall. Must not be inside
  # agent.storePath.
  storePath: /var/lib/tributary-campaigns
  # Memory limit of training pods, in Mi or Gi, for new FederatedRounds that do not set
  # spec.template.resources. At least 256Mi, which these pods request. It becomes the default in the CRD, so
  # it needs crds.install.
  defaultMemoryLimit: 1Gi

# Users' own training programs, which run beside Tributary's container in training pods.
trainers:
  # Container trainers that campaigns may run: entries with image and namespaces, and optionally command or
  # anyCommand, and supplementalGroups. An allowed trainer is trusted with every data set that sets
  # allowTrainers. Empty: only the built-in engine.
  allowed: []

# Collector pods. For each DeviceProfile with sensors, the operator runs one on every selected node, in the
# namespace of the DeviceProfile.
collector:
  # Directory on edge nodes with one subdirectory of readings per DeviceProfile. Created if missing; kept
  # when sensors are removed or the chart is uninstalled.
  storePath: /var/lib/tributary-readings
  # If true, collectors use the host network, so 127.0.0.1 reaches a broker on the node. If false, they use
  # the pod network.
  hostNetwork: true
  # Resources of the container.
  resources:
    # Guaranteed resources, such as cpu: 500m, memory: 256Mi.
    requests:
      cpu: 20m
      memory: 128Mi
    # Maximum resources allowed.
    limits:
      memory: 384Mi
  # Tolerations of the pods.
  tolerations:
    - key: node-role.kubernetes.io/edge
      operator: Exists
  # PriorityClass of the pods. Empty: the cluster's default.
  priorityClassName: ""
  # Image pull Secrets. They must exist in the namespace of each DeviceProfile with sensors.
  imagePullSecrets: []

# Generated data for the quick start, examples/quickstart.
exampleData:
  # If true, a pod on each edge node writes /var/lib/tributary-example/pumps.csv. It removes the file when
  # you turn this off or uninstall the chart.
  enabled: false

# If true, each install and upgrade lists the cluster's nodes, to warn if none can run a component, and to
# choose four for `helm test`. If false, only an install without hub.address does.
listNodes: false

# A PriorityClass that ranks serving above training when pods are scheduled or evicted.
priorityClass:
  # If true, the chart creates the PriorityClass tributary-serving, which preempts no pod. Name it in
  # agent.priorityClassName and collector.priorityClassName.
  create: false

# Proxies for outbound connections. The API server is always reached directly.
proxy:
  # HTTP proxy (http://host:port) from edge nodes to the hub. TLS is tunneled unchanged. Never used within a
  # zone. hub.address must then be a name or an IPv4 address. Empty: none.
  edge: ""
  # HTTP proxy (http://host:port) from the hub to HTTPS servers for model downloads and exports. Empty: none.
  hub: ""
  # Hosts that the hub reaches without the proxy: domains (with subdomains), addresses and ranges such as
  # 10.0.0.0/8.
  exceptions: []

# Additional certificate authorities that the hub trusts for model downloads and exports. Edge nodes need
# none: they trust the CA of the hub.
authorities:
  # ConfigMap in the release namespace that holds PEM certificates. Empty: none.
  configMap: ""
  # Key in the ConfigMap.
  key: ca.crt

# NetworkPolicies for the operator and the hub. They need a network plugin that enforces them.
networkPolicy:
  # If true, the operator and the hub are limited to DNS and the connections that these values allow.
  enabled: false
  # TCP ports that the operator and the hub may connect to, at any address. Must include the port in `kubectl
  # get endpointslice kubernetes`, such as 16443 on MicroK8s.
  apiServerPorts:
    - 443
    - 6443
  # NetworkPolicy peers that may read metrics on port 8080. Defaults to all pods. Empty: none.
  metricsFrom:
    - namespaceSelector: {}
  # Peers that may connect to the hub's port 8443 besides the operator. A NodePort or load balancer may
  # replace the edge node's address with its own. Empty: all.
  hubFrom: []
  # Peers that may connect to the twins API on port 8444. Defaults to all pods. Empty: none.
  twinsFrom:
    - namespaceSelector: {}
  # Additional egress rules of the hub, for model sources, registries, buckets and its proxy. Defaults to
  # everything except link-local addresses. Empty: none. apiServerPorts, including 443, stay open: restrict
  # model sources with hub.allowedSources.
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

# Prometheus metrics, alerts and Grafana dashboards.
monitoring:
  # If true, the operator exports metrics of campaigns, models and profiles, and the other monitoring values
  # apply.
  enabled: false
  # Labels of the PodMonitors and the PrometheusRule, for the selectors of your Prometheus, such as release:
  # kube-prometheus-stack.
  labels: {}
  # Interval of scrapes and rule evaluations.
  intervalSeconds: 30
  # Metrics of campaigns, models and profiles.
  objects:
    # Number of campaigns, of models and of profiles that have metrics. Objects with a problem come first,
    # and may exceed this limit tenfold.
    maxObjects: 200
    # If false, accuracy, loss and the other results of campaigns are omitted. Users of Prometheus see those
    # of all namespaces.
    campaignMetrics: true
  # PodMonitors. They need the Prometheus Operator's CRDs.
  podMonitors:
    # If true, PodMonitors scrape the operator and the hub.
    enabled: true
    # If true, agents are scraped too. Prometheus must reach agent.port of the edge nodes, and stores over
    # 100 series for each. No alert needs them.
    agents: false
    # The PodMonitor's tlsConfig for the agents. Required to scrape agents that have agent.tls.
    agentTlsConfig: {}
  # Alerts. They need the Prometheus Operator's CRDs.
  alerts:
    # If true, a PrometheusRule holds the alerts.
    enabled: true
    # Labels added to every alert, for routing.
    labels: {}
    # URL of your copy of docs/guides/runbook.md, for the annotation runbook_url. Empty: the annotation
    # runbook names the file.
    runbookUrl: ""
    # How long the alert for a failed campaign, a rollback or data loss fires, and the period in which
    # attempts are counted.
    windowSeconds: 3600
    # By alert name: enabled, forSeconds and severity.
    overrides: {}
  # Grafana dashboards.
  dashboards:
    # If true, two ConfigMaps hold dashboards for Grafana's sidecar.
    enabled: true
    # Namespace of the ConfigMaps. Empty: the release namespace.
    namespace: ""
    # Label that the sidecar selects.
    label: grafana_dashboard
    # Value of that label.
    labelValue: "1"
    # Annotations of the ConfigMaps, for example for a folder.
    annotations: {}

# The CustomResourceDefinitions.
crds:
  # If true, the chart installs and upgrades the CRDs.
  install: true
  # If true, `helm uninstall` keeps the CRDs and all custom resources.
  keep: true

# Values that Helm shares between a parent chart and its dependencies. Not used by this chart.
global: {}
