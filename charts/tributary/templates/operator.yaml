{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
apiVersion: apps/v1
kind: Deployment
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
  selector:
    matchLabels:
      app.kubernetes.io/component: operator
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/name: tributary
  template:
    metadata:
      labels:
        app.kubernetes.io/component: operator
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/name: tributary
      {{- with .Values.operator.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: true
      containers:
        - args:
            - operator
          env:
            - name: POD_NAME
              valueFrom:
                fieldRef:
                  fieldPath: metadata.name
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: TRIBUTARY_HUB_ADDRESS
              value: {{ include "tributary.hubAddress" . | quote }}
            - name: TRIBUTARY_EDGE_PROXY
              value: {{ .Values.proxy.edge | quote }}
            - name: TRIBUTARY_EDGE_AGENT_IMAGE
              value: {{ include "tributary.image" (list .Values.image.edgeAgent .Chart.AppVersion) | quote }}
            - name: TRIBUTARY_EDGE_AGENT_PULL_POLICY
              value: {{ .Values.image.edgeAgent.pullPolicy }}
            - name: TRIBUTARY_CAMPAIGNS_FOLDER
              value: {{ .Values.training.storePath | quote }}
            - name: TRIBUTARY_AGENT_FOLDER
              value: {{ .Values.agent.storePath | quote }}
            - name: TRIBUTARY_AGENT_PORT
              value: {{ .Values.agent.port | quote }}
            - name: TRIBUTARY_AGENT_RESOURCES
              value: {{ .Values.agent.resources | toJson | quote }}
            - name: TRIBUTARY_COLLECTOR
              value: {{ .Values.collector | toJson | quote }}
            - name: TRIBUTARY_ALLOWED_TRAINERS
              value: {{ include "tributary.allowedTrainers" . | quote }}
            - name: TRIBUTARY_DEPLOYMENT_NAME
              value: tributary-operator
            - name: TRIBUTARY_KEEP_KEYS
              value: {{ .Values.hub.persistence.keep | quote }}
            - name: TRIBUTARY_TOKEN_FILE
              value: /var/run/secrets/tributary/token
            - name: TRIBUTARY_LOG_LEVEL
              value: {{ .Values.logLevel | quote }}
            - name: TRIBUTARY_REQUEST_TIMEOUT_SECONDS
              value: {{ .Values.operator.requestTimeoutSeconds | quote }}
            - name: TRIBUTARY_CAMPAIGN_RECORD_LIMIT
              value: {{ .Values.operator.campaignRecordLimit | quote }}
            - name: TRIBUTARY_LEASE_DURATION_SECONDS
              value: {{ .Values.operator.leaderElection.leaseDurationSeconds | quote }}
            - name: TRIBUTARY_LEASE_RENEW_DEADLINE_SECONDS
              value: {{ include "tributary.renewDeadline" . | quote }}
            - name: TRIBUTARY_LEASE_RETRY_PERIOD_SECONDS
              value: {{ .Values.operator.leaderElection.retryPeriodSeconds | quote }}
            {{- if .Values.agent.tls.secretName }}
            - name: TRIBUTARY_AGENT_TLS_FOLDER
              value: /etc/tributary/agent-tls
            {{- end }}
            {{- if .Values.agent.tokens.secretName }}
            - name: TRIBUTARY_AGENT_TOKENS_FOLDER
              value: /etc/tributary/agent-tokens
            {{- end }}
            {{- if .Values.api.enabled }}
            - name: TRIBUTARY_API_PORT
              value: "10250"
            {{- end }}
            {{- if .Values.twins.enabled }}
            - name: TRIBUTARY_TWINS_API
              value: "true"
            {{- end }}
            {{- if .Values.monitoring.enabled }}
            - name: TRIBUTARY_OBJECT_METRICS
              value: {{ .Values.monitoring.objects | toJson | quote }}
            {{- end }}
            {{- if .Values.hub.tlsSecret }}
            - name: TRIBUTARY_HUB_TLS_SECRET
              value: {{ .Values.hub.tlsSecret | quote }}
            {{- end }}
          image: {{ include "tributary.image" (list .Values.image.operator .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.operator.pullPolicy }}
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
          name: operator
          ports:
            - containerPort: 8080
              name: health
            {{- if .Values.api.enabled }}
            - name: api
              containerPort: 10250
            {{- end }}
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            - mountPath: /var/run/secrets/tributary
              name: token
              readOnly: true
            {{- if .Values.agent.tls.secretName }}
            - name: agent-tls
              mountPath: /etc/tributary/agent-tls
              readOnly: true
            {{- end }}
            {{- if .Values.agent.tokens.secretName }}
            - name: agent-tokens
              mountPath: /etc/tributary/agent-tokens
              readOnly: true
            {{- end }}
          {{- with .Values.operator.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.operator.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
      serviceAccountName: tributary-operator
      terminationGracePeriodSeconds: 30
      topologySpreadConstraints:
        - labelSelector:
            matchLabels:
              app.kubernetes.io/component: operator
              app.kubernetes.io/instance: {{ .Release.Name | quote }}
              app.kubernetes.io/name: tributary
          matchLabelKeys:
            - pod-template-hash
          maxSkew: 1
          topologyKey: kubernetes.io/hostname
          whenUnsatisfiable: ScheduleAnyway
      volumes:
        - name: token
          projected:
            sources:
              - serviceAccountToken:
                  audience: tributary-hub
                  expirationSeconds: 3600
                  path: token
        {{- if .Values.agent.tls.secretName }}
        - name: agent-tls
          secret:
            secretName: {{ .Values.agent.tls.secretName | quote }}
            defaultMode: 288
            optional: true
            items:
              - key: tls.crt
                path: tls.crt
              - key: ca.crt
                path: ca.crt
        {{- end }}
        {{- if .Values.agent.tokens.secretName }}
        - name: agent-tokens
          secret:
            secretName: {{ .Values.agent.tokens.secretName | quote }}
            defaultMode: 288
            optional: true
            items:
              - key: inference
                path: inference
        {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if .Values.operator.priorityClassName }}
      priorityClassName: {{ .Values.operator.priorityClassName | quote }}
      {{- end }}
      {{- with .Values.operator.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  replicas: {{ .Values.operator.replicas }}
