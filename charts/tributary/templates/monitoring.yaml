{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
{{- if .Values.monitoring.enabled }}
{{- include "tributary.checkMonitoring" . }}
{{- if .Values.monitoring.podMonitors.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: tributary-operator
  labels:
    app.kubernetes.io/name: tributary
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
    {{- with omit .Values.monitoring.labels "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" "app.kubernetes.io/version" "app.kubernetes.io/managed-by" "helm.sh/chart" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: tributary
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/component: operator
  podMetricsEndpoints:
    - port: health
      path: /metrics
      interval: {{ printf "%ds" (int .Values.monitoring.intervalSeconds) | quote }}
      relabelings:
        - action: replace
          targetLabel: job
          replacement: tributary-operator
        - action: replace
          sourceLabels:
            - __meta_kubernetes_pod_name
          targetLabel: instance
      metricRelabelings:
        - action: replace
          sourceLabels:
            - exported_namespace
          regex: (.+)
          targetLabel: namespace
        - action: labeldrop
          regex: exported_namespace
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: tributary-hub
  labels:
    app.kubernetes.io/name: tributary
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/component: hub
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
    {{- with omit .Values.monitoring.labels "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" "app.kubernetes.io/version" "app.kubernetes.io/managed-by" "helm.sh/chart" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: tributary
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/component: hub
  podMetricsEndpoints:
    - port: health
      path: /metrics
      interval: {{ printf "%ds" (int .Values.monitoring.intervalSeconds) | quote }}
      relabelings:
        - action: replace
          targetLabel: job
          replacement: tributary-hub
        - action: replace
          sourceLabels:
            - __meta_kubernetes_pod_name
          targetLabel: instance
      metricRelabelings:
        - action: replace
          sourceLabels:
            - exported_namespace
          regex: (.+)
          targetLabel: namespace
        - action: labeldrop
          regex: exported_namespace
{{- end }}
{{- if .Values.monitoring.podMonitors.agents }}
---
apiVersion: monitoring.coreos.com/v1
kind: PodMonitor
metadata:
  name: tributary-agent
  labels:
    app.kubernetes.io/name: tributary
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/component: agent
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
    {{- with omit .Values.monitoring.labels "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" "app.kubernetes.io/version" "app.kubernetes.io/managed-by" "helm.sh/chart" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: tributary
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/component: agent
  podMetricsEndpoints:
    -
      {{- if not (and .Values.agent.surge .Values.agent.hostNetwork) }}
      port: predict
      {{- end }}
      {{- if .Values.agent.tls.secretName }}
      scheme: https
      {{- end }}
      {{- with .Values.monitoring.podMonitors.agentTlsConfig }}
      tlsConfig:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      path: /metrics
      interval: {{ printf "%ds" (int .Values.monitoring.intervalSeconds) | quote }}
      relabelings:
        {{- if and .Values.agent.surge .Values.agent.hostNetwork }}
        - action: keep
          sourceLabels:
            - __meta_kubernetes_pod_container_name
          regex: agent
        {{- end }}
        {{- if and .Values.agent.surge .Values.agent.hostNetwork }}
        - action: replace
          sourceLabels:
            - __meta_kubernetes_pod_ip
          regex: ([^:]+)
          targetLabel: __address__
          replacement: {{ printf "$1:%d" (int .Values.agent.port) | quote }}
        {{- end }}
        {{- if and .Values.agent.surge .Values.agent.hostNetwork }}
        - action: replace
          sourceLabels:
            - __meta_kubernetes_pod_ip
          regex: (.*:.*)
          targetLabel: __address__
          replacement: {{ printf "[$1]:%d" (int .Values.agent.port) | quote }}
        {{- end }}
        - action: replace
          targetLabel: job
          replacement: tributary-agent
        - action: replace
          sourceLabels:
            - __meta_kubernetes_pod_name
          targetLabel: instance
      metricRelabelings:
        - action: replace
          sourceLabels:
            - exported_namespace
          regex: (.+)
          targetLabel: namespace
        - action: labeldrop
          regex: exported_namespace
{{- end }}
{{- if .Values.monitoring.alerts.enabled }}
---
apiVersion: monitoring.coreos.com/v1
kind: PrometheusRule
metadata:
  name: tributary
  labels:
    app.kubernetes.io/name: tributary
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
    {{- with omit .Values.monitoring.labels "app.kubernetes.io/name" "app.kubernetes.io/instance" "app.kubernetes.io/component" "app.kubernetes.io/version" "app.kubernetes.io/managed-by" "helm.sh/chart" }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  groups:
    - name: tributary
      interval: {{ printf "%ds" (int .Values.monitoring.intervalSeconds) | quote }}
      rules:
        {{- if (dig "TributaryHubDown" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryHubDown
          expr: {{ "max(absent(up{job=\"tributary-hub\"} == 1) or (changes(process_start_time_seconds{job=\"tributary-hub\"}[$WINDOWs]) >= 4 and time() - process_start_time_seconds{job=\"tributary-hub\"} < 600))" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryHubDown" "forSeconds" 300 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryHubDown" "severity" "critical" .Values.monitoring.alerts.overrides) | quote }}
            namespace: {{ .Release.Namespace | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "The hub is down or keeps restarting." | quote }}
            description: {{ "Cause: {{ with query \"tributary_hub_pod_problem\" }}{{ . | first | label \"reason\" }}{{ else }}{{ if query `up{job=\"tributary-hub\"} == 1` }}repeated restarts{{ else }}it does not answer scrapes{{ end }}{{ end }}. Campaigns and rollouts wait; running agents keep serving. Run: kubectl tributary status -A" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributaryhubdown" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributaryhubdown
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryNoOperatorLeads" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryNoOperatorLeads
          expr: {{ "max(absent(tributary_leader{job=\"tributary-operator\"} == 1))" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryNoOperatorLeads" "forSeconds" 300 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryNoOperatorLeads" "severity" "critical" .Values.monitoring.alerts.overrides) | quote }}
            namespace: {{ .Release.Namespace | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "No operator holds the lease." | quote }}
            description: {{ "Cause: {{ if query `up{job=\"tributary-operator\"} == 1` }}the running replicas cannot acquire the lease{{ else }}no replica answers scrapes{{ end }}. No round starts, and statuses are stale. Run: kubectl tributary status -A" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributarynooperatorleads" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributarynooperatorleads
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryHubDiskLow" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryHubDiskLow
          expr: {{ "min(last_over_time(tributary_hub_volume_free_bytes{job=\"tributary-hub\"}[5m])\n< clamp_max(0.15 * last_over_time(tributary_hub_volume_size_bytes{job=\"tributary-hub\"}[5m]), 2 * 1024 ^ 3))" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryHubDiskLow" "forSeconds" 300 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryHubDiskLow" "severity" "critical" .Values.monitoring.alerts.overrides) | quote }}
            namespace: {{ .Release.Namespace | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "The hub's volume is almost full." | quote }}
            description: {{ "Cause: only {{ $value | humanize1024 }}B are free. On a full volume, rounds and rollouts stop with DiskFull." | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributaryhubdisklow" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributaryhubdisklow
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryHubDataLost" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryHubDataLost
          expr: {{ "min(time() - max_over_time(tributary_hub_data_lost_timestamp_seconds[$WINDOWs]) < $WINDOW)" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryHubDataLost" "forSeconds" 0 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryHubDataLost" "severity" "critical" .Values.monitoring.alerts.overrides) | quote }}
            namespace: {{ .Release.Namespace | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "The hub has lost data." | quote }}
            description: {{ "Cause: its volume was emptied or replaced by an older one.{{ with query \"count(tributary_model_info{reason='HubDataLost'})\" }} {{ . | first | value }} model(s) have not recovered.{{ end }}{{ with query \"count(tributary_campaign_info{reason='HubDataLost'})\" }} {{ . | first | value }} campaign(s) have failed.{{ end }} Run: kubectl tributary status -A" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributaryhubdatalost" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributaryhubdatalost
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryCertificateExpiring" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryCertificateExpiring
          expr: {{ "min by (secret) (last_over_time(tributary_certificate_expiry_timestamp_seconds{job=\"tributary-operator\"}[5m])) - time() < 21 * 86400" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryCertificateExpiring" "forSeconds" 600 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryCertificateExpiring" "severity" "warning" .Values.monitoring.alerts.overrides) | quote }}
            namespace: {{ .Release.Namespace | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "A certificate expires within three weeks." | quote }}
            description: {{ "Cause: the certificate in the Secret {{ $labels.secret }}, or its CA, {{ if gt $value 0.0 }}expires in {{ $value | humanizeDuration }}{{ else }}has expired{{ end }}." | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributarycertificateexpiring" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributarycertificateexpiring
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryBackupOld" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryBackupOld
          expr: {{ "time() - max(last_over_time(tributary_backup_timestamp_seconds{job=\"tributary-operator\"}[5m])) > 2 * 86400" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryBackupOld" "forSeconds" 600 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryBackupOld" "severity" "warning" .Values.monitoring.alerts.overrides) | quote }}
            namespace: {{ .Release.Namespace | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "The last backup is more than two days old." | quote }}
            description: {{ "Cause: no backup has succeeded for {{ $value | humanizeDuration }}. Run: kubectl tributary backup FILE" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributarybackupold" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributarybackupold
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryHubBusy" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryHubBusy
          expr: {{ "max(rate(tributary_hub_event_loop_busy_seconds_total{job=\"tributary-hub\"}[5m])) > 0.8" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryHubBusy" "forSeconds" 600 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryHubBusy" "severity" "warning" .Values.monitoring.alerts.overrides) | quote }}
            namespace: {{ .Release.Namespace | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "The hub is overloaded." | quote }}
            description: {{ "Cause: its event loop is busy {{ $value | humanizePercentage }} of the time{{ with query `sum(tributary_hub_connections{job=\"tributary-hub\"})` }}, with {{ . | first | value }} connections{{ end }}." | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributaryhubbusy" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributaryhubbusy
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryConnectionsRefused" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryConnectionsRefused
          expr: {{ "sum by (reason) (increase(tributary_hub_connections_refused_total{job=\"tributary-hub\"}[5m])) > 0" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryConnectionsRefused" "forSeconds" 600 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryConnectionsRefused" "severity" "warning" .Values.monitoring.alerts.overrides) | quote }}
            namespace: {{ .Release.Namespace | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "The hub refuses connections." | quote }}
            description: {{ "Cause: {{ if eq $labels.reason \"full\" }}its memory limit allows no more connections{{ else }}too many clients connect at once{{ end }}. Refused nodes show as NotConnected." | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributaryconnectionsrefused" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributaryconnectionsrefused
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryRoundExportFailing" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryRoundExportFailing
          expr: {{ "max(last_over_time(tributary_hub_round_export_failing{job=\"tributary-hub\"}[5m])) == 1" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryRoundExportFailing" "forSeconds" 1800 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryRoundExportFailing" "severity" "warning" .Values.monitoring.alerts.overrides) | quote }}
            namespace: {{ .Release.Namespace | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "The hub cannot write rounds to the bucket." | quote }}
            description: {{ "Cause: see \"failed to export rounds\" in the log of the hub.{{ with query \"max(tributary_hub_round_export_pending_rounds)\" }} {{ . | first | value }} round(s) are pending.{{ end }}" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributaryroundexportfailing" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributaryroundexportfailing
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryRoundsShort" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryRoundsShort
          expr: {{ "max by () (sum(increase(tributary_hub_rounds_total{job=\"tributary-hub\",outcome=\"short\"}[$WINDOWs])) >= 0.5 * sum(increase(tributary_hub_rounds_total{job=\"tributary-hub\"}[$WINDOWs]))\nand sum(increase(tributary_hub_rounds_total{job=\"tributary-hub\",outcome=\"short\"}[$WINDOWs])) >= 3 and on () tributary_campaign_last_progress_timestamp_seconds)\nor (max by () (ALERTS{alertname=\"TributaryRoundsShort\"}) unless on () (tributary_objects_omitted))" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryRoundsShort" "forSeconds" 300 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryRoundsShort" "severity" "warning" .Values.monitoring.alerts.overrides) | quote }}
            namespace: {{ .Release.Namespace | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "At least half of the recent round attempts missed their quorum." | quote }}
            description: {{ "Cause: too few updates arrive.{{ range query \"topk(3, sum by (reason) (tributary_campaign_problem_nodes and on (namespace, name) tributary_campaign_last_progress_timestamp_seconds))\" | sortByLabel \"reason\" }} {{ .Labels.reason }} on {{ .Value }} node(s).{{ end }} Run: kubectl tributary status -A" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributaryroundsshort" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributaryroundsshort
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryCampaignStuck" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryCampaignStuck
          expr: {{ "max by (namespace, name) (time() - tributary_campaign_last_progress_timestamp_seconds > 2 * tributary_campaign_deadline_seconds\nand on () up{job=\"tributary-hub\"} == 1)\nor (max by (namespace, name) (ALERTS{alertname=\"TributaryCampaignStuck\"}) unless on () (tributary_objects_omitted and on () up{job=\"tributary-hub\"} == 1))" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryCampaignStuck" "forSeconds" 300 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryCampaignStuck" "severity" "warning" .Values.monitoring.alerts.overrides) | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "Campaign {{ $labels.namespace }}/{{ $labels.name }} has made no progress for twice its round deadline." | quote }}
            description: {{ "Cause: {{ with printf \"max by (reason) (tributary_campaign_info{namespace='%s',name='%s'})\" $labels.namespace $labels.name | query | sortByLabel \"reason\" }}{{ . | first | label \"reason\" }}{{ else }}unknown{{ end }}.{{ range printf \"max by (reason) (tributary_campaign_problem_nodes{namespace='%s',name='%s'})\" $labels.namespace $labels.name | query | sortByLabel \"reason\" }} {{ .Labels.reason }} on {{ .Value }} node(s).{{ end }} Run: kubectl tributary why -n {{ $labels.namespace }} federatedround/{{ $labels.name }}" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributarycampaignstuck" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributarycampaignstuck
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryCampaignFailed" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryCampaignFailed
          expr: {{ "max by (namespace, name, reason) (time() - tributary_campaign_failure_timestamp_seconds < $WINDOW)\nor (max by (namespace, name, reason) (ALERTS{alertname=\"TributaryCampaignFailed\"}) unless on () (tributary_objects_omitted))" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryCampaignFailed" "forSeconds" 0 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryCampaignFailed" "severity" "warning" .Values.monitoring.alerts.overrides) | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "Campaign {{ $labels.namespace }}/{{ $labels.name }} has failed." | quote }}
            description: {{ "Cause: {{ $labels.reason }}.{{ range printf \"max by (reason) (tributary_campaign_problem_nodes{namespace='%s',name='%s'})\" $labels.namespace $labels.name | query | sortByLabel \"reason\" }} {{ .Labels.reason }} on {{ .Value }} node(s).{{ end }} Run: kubectl tributary why -n {{ $labels.namespace }} federatedround/{{ $labels.name }}" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributarycampaignfailed" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributarycampaignfailed
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryRolloutStuck" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryRolloutStuck
          expr: {{ "(max by (namespace, name) (max_over_time(tributary_rollout_blocked[$GAPs]))\nunless on (namespace, name) tributary_rollout_paused == 1)\nor (max by (namespace, name) (ALERTS{alertname=\"TributaryRolloutStuck\",alertstate=\"firing\"}) unless on () tributary_objects_omitted)\nor (max by (namespace, name) (ALERTS{alertname=\"TributaryRolloutStuck\",alertstate=\"firing\"}) and on (namespace, name) tributary_model_info{reason=\"HubUnreachable\"})" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryRolloutStuck" "forSeconds" 1800 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryRolloutStuck" "severity" "warning" .Values.monitoring.alerts.overrides) | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "Model {{ $labels.namespace }}/{{ $labels.name }} cannot be rolled out, or its agents fail." | quote }}
            description: {{ "Cause: {{ with printf \"max by (reason) (last_over_time(tributary_rollout_blocked{namespace='%s',name='%s'}[360s]))\" $labels.namespace $labels.name | query | sortByLabel \"reason\" }}{{ . | first | label \"reason\" }}{{ else }}unknown{{ end }}.{{ range printf \"max by (reason) (last_over_time(tributary_model_failing_agents{namespace='%s',name='%s'}[360s]))\" $labels.namespace $labels.name | query | sortByLabel \"reason\" }} {{ .Labels.reason }} on {{ .Value }} node(s).{{ end }} Run: kubectl tributary why -n {{ $labels.namespace }} edgemodel/{{ $labels.name }}" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributaryrolloutstuck" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributaryrolloutstuck
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryRolledBack" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryRolledBack
          expr: {{ "max by (namespace, name, version, reason, gate) (time() - max_over_time(tributary_rollout_rollback_timestamp_seconds[$WINDOWs]) < $WINDOW\nand on (namespace, name) tributary_model_info)\nor (max by (namespace, name, version, reason, gate) (ALERTS{alertname=\"TributaryRolledBack\"}) unless on () (tributary_objects_omitted))" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryRolledBack" "forSeconds" 0 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryRolledBack" "severity" "warning" .Values.monitoring.alerts.overrides) | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "Version {{ $labels.version }} of model {{ $labels.namespace }}/{{ $labels.name }} was rolled back." | quote }}
            description: {{ "Cause: {{ $labels.reason }}{{ with $labels.gate }} ({{ . }}){{ end }}. Run: kubectl tributary why -n {{ $labels.namespace }} edgemodel/{{ $labels.name }}" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributaryrolledback" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributaryrolledback
            {{- end }}
        {{- end }}
        {{- if (dig "TributaryActuatorFailSafe" "enabled" true .Values.monitoring.alerts.overrides) }}
        - alert: TributaryActuatorFailSafe
          expr: {{ "max by (namespace, name, actuator) (tributary_actuator_fail_safe_devices > 0)\nor (max by (namespace, name, actuator) (ALERTS{alertname=\"TributaryActuatorFailSafe\"}) unless on () (tributary_objects_omitted))\nor (max by (namespace, name, actuator) (ALERTS{alertname=\"TributaryActuatorFailSafe\",alertstate=\"firing\"})\nand on (namespace, name, actuator) max_over_time(tributary_actuator_fail_safe_devices[$WINDOWs]) > 0\nand on (namespace, name) tributary_profile_info\nunless on (namespace, name) max by (namespace, name) (tributary_profile_collectors{state=\"connected\"})\n>= max by (namespace, name) (max_over_time(tributary_profile_collectors{state=\"connected\"}[$WINDOWs])))" | replace "$WINDOW" (toString (int .Values.monitoring.alerts.windowSeconds)) | replace "$GAP" (min 360 (int .Values.monitoring.alerts.windowSeconds) | toString) | quote }}
          for: {{ printf "%ds" (int (dig "TributaryActuatorFailSafe" "forSeconds" 60 .Values.monitoring.alerts.overrides)) | quote }}
          labels:
            severity: {{ (dig "TributaryActuatorFailSafe" "severity" "critical" .Values.monitoring.alerts.overrides) | quote }}
            {{- with .Values.monitoring.alerts.labels }}
            {{- toYaml . | nindent 12 }}
            {{- end }}
          annotations:
            summary: {{ "Actuator {{ $labels.actuator }} of profile {{ $labels.namespace }}/{{ $labels.name }} has devices in fail-safe." | quote }}
            description: {{ "Cause: predictions have stopped{{ range printf \"max by (reason) (tributary_profile_info{namespace='%s',name='%s'})\" $labels.namespace $labels.name | query | sortByLabel \"reason\" }}{{ if ne .Labels.reason \"Collecting\" }} ({{ .Labels.reason }}){{ end }}{{ end }}. Run: kubectl tributary why -n {{ $labels.namespace }} deviceprofile/{{ $labels.name }}" | quote }}
            {{- if .Values.monitoring.alerts.runbookUrl }}
            runbook_url: {{ print .Values.monitoring.alerts.runbookUrl "#tributaryactuatorfailsafe" | quote }}
            {{- end }}
            {{- if not .Values.monitoring.alerts.runbookUrl }}
            runbook: docs/guides/runbook.md#tributaryactuatorfailsafe
            {{- end }}
        {{- end }}
{{- end }}
{{- if .Values.monitoring.dashboards.enabled }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: tributary-fleet-dashboard
  namespace: {{ .Values.monitoring.dashboards.namespace | default .Release.Namespace | quote }}
  labels:
    app.kubernetes.io/name: tributary
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
    {{- with dict .Values.monitoring.dashboards.label .Values.monitoring.dashboards.labelValue }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.monitoring.dashboards.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  tributary-fleet.json: {{ .Files.Get "dashboards/tributary-fleet.json" | quote }}
---
apiVersion: v1
kind: ConfigMap
metadata:
  name: tributary-control-plane-dashboard
  namespace: {{ .Values.monitoring.dashboards.namespace | default .Release.Namespace | quote }}
  labels:
    app.kubernetes.io/name: tributary
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/component: operator
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
    {{- with dict .Values.monitoring.dashboards.label .Values.monitoring.dashboards.labelValue }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
  {{- with .Values.monitoring.dashboards.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
data:
  tributary-control-plane.json: {{ .Files.Get "dashboards/tributary-control-plane.json" | quote }}
{{- end }}
{{- end }}
