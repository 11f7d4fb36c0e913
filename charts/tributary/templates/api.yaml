{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
{{- if .Values.api.enabled }}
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
  name: tributary-api
rules:
  - apiGroups:
      - authorization.k8s.io
    resources:
      - subjectaccessreviews
    verbs:
      - create
  - apiGroups:
      - ""
    resourceNames:
      - extension-apiserver-authentication
    resources:
      - configmaps
    verbs:
      - get
  - apiGroups:
      - apiregistration.k8s.io
    resourceNames:
      - v1alpha1.subresources.tributary.dev
    resources:
      - apiservices
    verbs:
      - get
      - create
      - patch
      - delete
  - apiGroups:
      - rbac.authorization.k8s.io
    resourceNames:
      - tributary-api
    resources:
      - clusterroles
    verbs:
      - get
  - apiGroups:
      - ""
    resourceNames:
      - {{ .Release.Namespace | quote }}
    resources:
      - namespaces
    verbs:
      - get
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
  name: tributary-api
roleRef:
  apiGroup: rbac.authorization.k8s.io
  kind: ClusterRole
  name: tributary-api
subjects:
  - kind: ServiceAccount
    name: tributary-operator
    namespace: {{ .Release.Namespace | quote }}
---
apiVersion: v1
kind: Service
metadata:
  labels:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-api
  namespace: {{ .Release.Namespace | quote }}
spec:
  ports:
    - name: https
      port: 10250
      targetPort: api
  selector:
    app.kubernetes.io/component: operator
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/name: tributary
{{- end }}
