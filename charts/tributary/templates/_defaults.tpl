{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- define "tributary.laterDefaults" -}}
operator:
  leaderElection:
    leaseDurationSeconds: 45
    renewDeadlineSeconds: 30
    retryPeriodSeconds: 2
  requestTimeoutSeconds: 60
  campaignRecordLimit: 50
  priorityClassName: ""
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop:
        - ALL
api:
  enabled: true
twins:
  enabled: true
  limits:
    requestsPerSecond: 100
    readers: 512
    readersPerAccount: 256
hub:
  tlsSecret: ""
  allowedSources:
    - "*"
  sourceSecrets: true
  publish:
    registrySecret: ""
    s3Secret: ""
  roundExport:
    storageUri: ""
    s3Secret: ""
  orphanGraceSeconds: 3600
  priorityClassName: ""
  podSecurityContext:
    runAsNonRoot: true
    runAsUser: 65532
    runAsGroup: 65532
    fsGroup: 65532
    fsGroupChangePolicy: OnRootMismatch
    seccompProfile:
      type: RuntimeDefault
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop:
        - ALL
agent:
  tls:
    secretName: ""
  tokens:
    secretName: ""
  tfliteDownloads: []
  gpu: false
  runtimeClassName: ""
  updateStrategy: RollingUpdate
  surge: false
  priorityClassName: ""
  podSecurityContext:
    seccompProfile:
      type: RuntimeDefault
  securityContext:
    allowPrivilegeEscalation: false
    readOnlyRootFilesystem: true
    capabilities:
      drop:
        - ALL
    runAsUser: 0
  fetcher:
    resources:
      requests:
        cpu: 10m
        memory: 64Mi
      limits:
        memory: 256Mi
    podAnnotations: {}
training:
  defaultMemoryLimit: 1Gi
trainers:
  allowed: []
collector:
  storePath: /var/lib/tributary-readings
  hostNetwork: true
  resources:
    requests:
      cpu: 20m
      memory: 128Mi
    limits:
      memory: 384Mi
  tolerations:
    - key: node-role.kubernetes.io/edge
      operator: Exists
  priorityClassName: ""
  imagePullSecrets: []
exampleData:
  enabled: false
listNodes: false
priorityClass:
  create: false
proxy:
  edge: ""
  hub: ""
  exceptions: []
authorities:
  configMap: ""
  key: ca.crt
networkPolicy:
  enabled: false
  apiServerPorts:
    - 443
    - 6443
  metricsFrom:
    - namespaceSelector: {}
  hubFrom: []
  twinsFrom:
    - namespaceSelector: {}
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
monitoring:
  enabled: false
  labels: {}
  intervalSeconds: 30
  objects:
    maxObjects: 200
    campaignMetrics: true
  podMonitors:
    enabled: true
    agents: false
    agentTlsConfig: {}
  alerts:
    enabled: true
    labels: {}
    runbookUrl: ""
    windowSeconds: 3600
    overrides: {}
  dashboards:
    enabled: true
    namespace: ""
    label: grafana_dashboard
    labelValue: "1"
    annotations: {}
{{- end -}}
