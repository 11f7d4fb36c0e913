{{/* Rejects monitoring values that would install but not work. */}}
{{- define "tributary.checkMonitoring" -}}
{{- $monitors := .Values.monitoring.podMonitors -}}
{{- if and (or $monitors.enabled .Values.monitoring.alerts.enabled) (not (.Capabilities.APIVersions.Has "monitoring.coreos.com/v1")) -}}
{{- fail "monitoring.enabled is true, but the cluster lacks the Prometheus Operator's CRDs (monitoring.coreos.com/v1): install them first, or set monitoring.podMonitors.enabled and monitoring.alerts.enabled to false. For helm template, add --api-versions monitoring.coreos.com/v1" -}}
{{- end -}}
{{- if and .Values.networkPolicy.enabled (not .Values.networkPolicy.metricsFrom) -}}
{{- fail "monitoring.enabled is true, but networkPolicy.metricsFrom is empty, which blocks Prometheus: list its pods there" -}}
{{- end -}}
{{- if and $monitors.agents (not (and $monitors.enabled .Values.agent.enabled)) -}}
{{- fail "monitoring.podMonitors.agents is true: it needs monitoring.podMonitors.enabled and agent.enabled" -}}
{{- end -}}
{{- if and $monitors.agents .Values.agent.tls.secretName (not $monitors.agentTlsConfig) -}}
{{- fail "monitoring.podMonitors.agentTlsConfig is empty, but agent.tls is set: give the ca and serverName with which Prometheus verifies the agents" -}}
{{- end -}}
{{- if and $monitors.agentTlsConfig (not (and $monitors.agents .Values.agent.tls.secretName)) -}}
{{- fail "monitoring.podMonitors.agentTlsConfig is set: it needs monitoring.podMonitors.agents and agent.tls.secretName" -}}
{{- end -}}
{{- range $name, $_ := .Values.monitoring.alerts.labels -}}
{{- if has $name (list "alertname" "severity" "namespace" "name" "reason" "version" "gate" "actuator") -}}
{{- fail (printf "monitoring.alerts.labels has %q, which the alerts set themselves: use another label, or monitoring.alerts.overrides for a severity" $name) -}}
{{- end -}}
{{- end -}}
{{- end -}}
