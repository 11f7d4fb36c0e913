{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
{{- if .Values.networkPolicy.enabled }}
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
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
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: operator
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/name: tributary
  policyTypes:
    - Ingress
    - Egress
  ingress:
    {{- if .Values.networkPolicy.metricsFrom }}
    -
      {{- with .Values.networkPolicy.metricsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      ports:
        - protocol: TCP
          port: 8080
    {{- end }}
    {{- if .Values.api.enabled }}
    - ports:
        - protocol: TCP
          port: 10250
    {{- end }}
  egress:
    {{- with (include "tributary.apiServerRule" . | fromYaml) }}
    -
      {{- toYaml . | nindent 6 }}
    {{- end }}
    - ports:
        - protocol: UDP
          port: 53
        - protocol: TCP
          port: 53
    - to:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: tributary
              app.kubernetes.io/instance: {{ .Release.Name | quote }}
              app.kubernetes.io/component: hub
      ports:
        - protocol: TCP
          port: 8443
---
apiVersion: networking.k8s.io/v1
kind: NetworkPolicy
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
spec:
  podSelector:
    matchLabels:
      app.kubernetes.io/component: hub
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/name: tributary
  policyTypes:
    - Ingress
    - Egress
  ingress:
    - from:
        - podSelector:
            matchLabels:
              app.kubernetes.io/name: tributary
              app.kubernetes.io/instance: {{ .Release.Name | quote }}
              app.kubernetes.io/component: operator
      ports:
        - protocol: TCP
          port: 8443
    -
      {{- with .Values.networkPolicy.hubFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      ports:
        - protocol: TCP
          port: 8443
    {{- if .Values.networkPolicy.metricsFrom }}
    -
      {{- with .Values.networkPolicy.metricsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      ports:
        - protocol: TCP
          port: 8080
    {{- end }}
    {{- if and .Values.twins.enabled .Values.networkPolicy.twinsFrom }}
    -
      {{- with .Values.networkPolicy.twinsFrom }}
      from:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      ports:
        - protocol: TCP
          port: 8444
    {{- end }}
  egress:
    {{- with (include "tributary.apiServerRule" . | fromYaml) }}
    -
      {{- toYaml . | nindent 6 }}
    {{- end }}
    - ports:
        - protocol: UDP
          port: 53
        - protocol: TCP
          port: 53
    {{- with .Values.networkPolicy.hubEgress }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
{{- end }}
