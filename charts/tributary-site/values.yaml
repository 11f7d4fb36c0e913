# The hub's address, as host:port. Required.
hub: ""
# The center's fingerprint, from `tributary keys fingerprint`. Required.
trust: ""
# The site's name. Empty: the name of the release.
name: ""
# Labels and namespaces of the Site manifest that the pod prints.
labels: {}
namespaces: [default]
# Data sets by name, such as `scans: {claim: scans, path: 2026/scans.csv}`. Each PersistentVolumeClaim is mounted
# read-only. Without a path, the whole volume is the data set. Instead of a claim, `hostPath` names a directory on the
# node. The pod then needs a namespace with the `privileged` Pod Security level, and a nodeSelector among several nodes.
datasets: {}
# The text of a DeviceProfile with the site's sensors and actuators (docs/guides/plants.md). Pass it with
# `--set-file profile=FILE`. The pod mounts each Secret that it names, from the release's namespace.
profile: ""
# The content of the policy file (docs/guides/sites.md), in which approval defaults to Once.
# Empty: each campaign needs approval.
policy: {}
# The volume with the site's key, decisions, budget, log, models and readings. It outlives an uninstall.
state:
  # An existing PersistentVolumeClaim. Empty: the chart creates one.
  claim: ""
  size: 10Gi
  # Empty: the cluster's default class.
  storageClass: ""
# If true, a Service offers the models on port 8000, to every pod of the cluster and without authentication.
service: false
# HTTP proxy for the connection to the hub, such as http://proxy.example:3128.
proxy: ""
image:
  # The default names the imported archive, and cannot be pulled.
  repository: tributary.invalid/edge-agent
  # Empty: the chart's appVersion.
  tag: ""
  pullPolicy: IfNotPresent
imagePullSecrets: []
# All campaigns and models of the site share these.
resources:
  requests: { cpu: 250m, memory: 512Mi }
  limits: { memory: 4Gi }
# The pod's user must be able to read the data sets; add supplementalGroups if it cannot.
podSecurityContext:
  runAsNonRoot: true
  runAsUser: 65532
  runAsGroup: 65532
  fsGroup: 65532
  fsGroupChangePolicy: OnRootMismatch
  seccompProfile: { type: RuntimeDefault }
nodeSelector: {}
tolerations: []
