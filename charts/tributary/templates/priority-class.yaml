{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
{{- if .Values.priorityClass.create }}
apiVersion: scheduling.k8s.io/v1
kind: PriorityClass
metadata:
  name: tributary-serving
  labels:
    app.kubernetes.io/name: tributary
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/component: agent
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
description: Tributary's agents and collectors are scheduled before training pods, and evicted after them.
value: 1000
preemptionPolicy: Never
{{- end }}
