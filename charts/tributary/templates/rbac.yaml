{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-operator
  namespace: {{ .Release.Namespace | quote }}
  {{- with .Values.operator.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: hub
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-hub
  namespace: {{ .Release.Namespace | quote }}
  {{- with .Values.hub.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: v1
kind: ServiceAccount
metadata:
  labels:
    app.kubernetes.io/component: agent
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-agent
  namespace: {{ .Release.Namespace | quote }}
  {{- with .Values.agent.serviceAccount.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-operator
rules:
  - apiGroups:
      - ""
    resources:
      - nodes
    verbs:
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - namespaces
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - ""
    resources:
      - pods
    verbs:
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - apps
    resources:
      - daemonsets
    verbs:
      - list
      - watch
      - create
      - patch
      - delete
  - apiGroups:
      - tributary.dev
    resources:
      - federatedrounds
      - edgemodels
    verbs:
      - get
      - list
      - watch
      - patch
  - apiGroups:
      - tributary.dev
    resources:
      - federatedrounds
    verbs:
      - create
      - delete
  - apiGroups:
      - tributary.dev
    resources:
      - deviceprofiles
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - tributary.dev
    resources:
      - federatedrounds/status
      - edgemodels/status
      - deviceprofiles/status
      - privacybudgets/status
      - sites/status
    verbs:
      - patch
  - apiGroups:
      - tributary.dev
    resources:
      - campaignrecords
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - delete
  - apiGroups:
      - tributary.dev
    resources:
      - sites
    verbs:
      - list
      - watch
  - apiGroups:
      - tributary.dev
    resources:
      - privacybudgets
    verbs:
      - list
      - watch
      - patch
  - apiGroups:
      - events.k8s.io
    resources:
      - events
    verbs:
      - create
      - get
      - patch
  {{- if or .Values.agent.tls.secretName .Values.agent.tokens.secretName }}
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - tributary-agent-access
    verbs:
      - create
      - patch
      - delete
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-operator
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: tributary-operator
subjects:
  - kind: ServiceAccount
    name: tributary-operator
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: hub
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-hub
rules:
  - apiGroups:
      - authentication.k8s.io
    resources:
      - tokenreviews
    verbs:
      - create
  - apiGroups:
      - ""
    resources:
      - configmaps
    verbs:
      - get
  - apiGroups:
      - tributary.dev
    resources:
      - deviceprofiles
    verbs:
      - list
  - nonResourceURLs:
      - /.well-known/openid-configuration
      - /openid/v1/jwks
    verbs:
      - get
  {{- if .Values.hub.sourceSecrets }}
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - tributary-source-https
      - tributary-source-registry
      - tributary-source-s3
      - tributary-source-huggingface
    verbs:
      - get
  {{- end }}
  {{- if .Values.twins.enabled }}
  - apiGroups:
      - authorization.k8s.io
    resources:
      - subjectaccessreviews
    verbs:
      - create
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRoleBinding
metadata:
  labels:
    app.kubernetes.io/component: hub
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-hub
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: tributary-hub
subjects:
  - kind: ServiceAccount
    name: tributary-hub
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-operator
  namespace: {{ .Release.Namespace | quote }}
rules:
  - apiGroups:
      - ""
    resources:
      - secrets
      - configmaps
    verbs:
      - create
  - apiGroups:
      - ""
    resourceNames:
      - tributary-hub-tls
      - tributary-signing-key
      - tributary-certificate-key
      - tributary-api-tls
      - tributary-twins-tls
    resources:
      - secrets
    verbs:
      - get
      - patch
  - apiGroups:
      - ""
    resourceNames:
      - tributary-hub
    resources:
      - serviceaccounts
    verbs:
      - get
  - apiGroups:
      - ""
    resourceNames:
      - tributary-trust
      - tributary-trust-report
      - tributary-deleted-campaigns
      - tributary-twins-ca
    resources:
      - configmaps
    verbs:
      - get
      - patch
  - apiGroups:
      - coordination.k8s.io
    resources:
      - leases
    verbs:
      - create
  - apiGroups:
      - coordination.k8s.io
    resourceNames:
      - tributary-operator
    resources:
      - leases
    verbs:
      - get
      - update
  - apiGroups:
      - coordination.k8s.io
    resourceNames:
      - tributary-backup
    resources:
      - leases
    verbs:
      - get
  - apiGroups:
      - apps
    resourceNames:
      - tributary-operator
    resources:
      - deployments
    verbs:
      - get
  {{- if .Values.hub.tlsSecret }}
  - apiGroups:
      - ""
    resources:
      - secrets
    resourceNames:
      - {{ .Values.hub.tlsSecret | quote }}
    verbs:
      - get
  {{- end }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-operator
  namespace: {{ .Release.Namespace | quote }}
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: Role
  name: tributary-operator
subjects:
  - kind: ServiceAccount
    name: tributary-operator
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
    rbac.authorization.k8s.io/aggregate-to-view: "true"
  name: tributary-view
rules:
  - apiGroups:
      - tributary.dev
    resources:
      - federatedrounds
      - edgemodels
      - deviceprofiles
      - campaignrecords
      - privacybudgets
      - sites
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - subresources.tributary.dev
    resources:
      - edgemodels/versions
    verbs:
      - get
  - apiGroups:
      - subresources.tributary.dev
    resources:
      - federatedrounds/nodes
      - edgemodels/nodes
      - deviceprofiles/nodes
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
    rbac.authorization.k8s.io/aggregate-to-admin: "true"
    rbac.authorization.k8s.io/aggregate-to-edit: "true"
  name: tributary-edit
rules:
  - apiGroups:
      - tributary.dev
    resources:
      - federatedrounds
      - edgemodels
      - campaignrecords
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
      - deletecollection
  - apiGroups:
      - subresources.tributary.dev
    resources:
      - edgemodels/push
    verbs:
      - create
  - apiGroups:
      - subresources.tributary.dev
    resources:
      - edgemodels/pull
    verbs:
      - get
  - apiGroups:
      - subresources.tributary.dev
    resources:
      - edgemodels/versions
    verbs:
      - get
  - apiGroups:
      - subresources.tributary.dev
    resources:
      - federatedrounds/nodes
      - edgemodels/nodes
      - deviceprofiles/nodes
    verbs:
      - get
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-deviceprofile-edit
rules:
  - apiGroups:
      - tributary.dev
    resources:
      - deviceprofiles
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
      - deletecollection
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-privacybudget-edit
rules:
  - apiGroups:
      - tributary.dev
    resources:
      - privacybudgets
    verbs:
      - get
      - list
      - watch
      - create
      - update
      - patch
      - delete
      - deletecollection
---
apiVersion: rbac.authorization.k8s.io/v1
kind: ClusterRole
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-author
rules:
  - apiGroups:
      - tributary.dev
    resources:
      - federatedrounds
      - edgemodels
      - deviceprofiles
      - campaignrecords
      - privacybudgets
      - sites
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - tributary.dev
    resources:
      - federatedrounds
    verbs:
      - create
      - update
      - patch
      - delete
      - deletecollection
  - apiGroups:
      - ""
      - events.k8s.io
    resources:
      - events
    verbs:
      - get
      - list
      - watch
  - apiGroups:
      - subresources.tributary.dev
    resources:
      - edgemodels/pull
    verbs:
      - get
  - apiGroups:
      - subresources.tributary.dev
    resources:
      - edgemodels/versions
    verbs:
      - get
  - apiGroups:
      - subresources.tributary.dev
    resources:
      - federatedrounds/nodes
      - edgemodels/nodes
      - deviceprofiles/nodes
    verbs:
      - get
