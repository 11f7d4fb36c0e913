{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
{{- if .Values.agent.enabled }}
apiVersion: apps/v1
kind: DaemonSet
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
spec:
  selector:
    matchLabels:
      app.kubernetes.io/component: agent
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/name: tributary
  template:
    metadata:
      labels:
        app.kubernetes.io/component: agent
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/name: tributary
        {{- if .Values.agent.surge }}
        tributary.dev/surge: {{ "true" | quote }}
        {{- end }}
      {{- with .Values.agent.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      containers:
        - args:
            - serve
            - --state-folder=/var/lib/tributary
            - --port
            - {{ .Values.agent.port | quote }}
            {{- if .Values.agent.tls.secretName }}
            - --tls-folder=/etc/tributary/agent-tls
            {{- end }}
            {{- if .Values.agent.tokens.secretName }}
            - --tokens-folder=/etc/tributary/agent-tokens
            {{- end }}
          env:
            - name: TRIBUTARY_SIGNING_PUBLIC_KEY
              valueFrom:
                configMapKeyRef:
                  key: signing.pub
                  name: tributary-trust
            - name: TRIBUTARY_POD_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
            {{- if .Values.agent.gpu }}
            - name: TRIBUTARY_GPU
              value: "true"
            {{- end }}
            - name: TRIBUTARY_SIGNING_PUBLIC_KEY_FILE
              value: /etc/tributary/trust/signing.pub
            {{- if .Values.agent.tfliteDownloads }}
            - name: TRIBUTARY_TFLITE_DOWNLOADS
              value: {{ join "," .Values.agent.tfliteDownloads | quote }}
            {{- end }}
            {{- if .Values.agent.surge }}
            - name: TRIBUTARY_SURGE
              value: {{ include "tributary.agentSurge" . | quote }}
            {{- end }}
          image: {{ include "tributary.image" (list .Values.image.edgeAgent .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.edgeAgent.pullPolicy }}
          name: agent
          terminationMessagePolicy: File
          volumeMounts:
            - mountPath: /var/lib/tributary
              name: store
            - mountPath: /etc/tributary/trust
              name: trust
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
          {{- with .Values.agent.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.agent.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- if not (and .Values.agent.surge .Values.agent.hostNetwork) }}
          ports:
            - name: predict
              containerPort: {{ .Values.agent.port }}
          {{- end }}
          livenessProbe:
            httpGet:
              path: /v2/health/live
              port: {{ ternary .Values.agent.port "predict" .Values.agent.surge }}
              {{- if .Values.agent.tls.secretName }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 10
            failureThreshold: 6
          {{- if not .Values.agent.surge }}
          readinessProbe:
            httpGet:
              path: /v2/health/ready?scope=pod
              port: {{ ternary .Values.agent.port "predict" .Values.agent.surge }}
              {{- if .Values.agent.tls.secretName }}
              scheme: HTTPS
              {{- end }}
            periodSeconds: 2
            failureThreshold: 30
          {{- end }}
          {{- if .Values.agent.surge }}
          startupProbe:
            exec:
              command:
                - /usr/local/bin/node
                - /app/main.mjs
                - await-ready
            periodSeconds: 2
            timeoutSeconds: 90
            failureThreshold: 1000000
          {{- end }}
      dnsPolicy: Default
      enableServiceLinks: false
      serviceAccountName: tributary-agent
      terminationGracePeriodSeconds: 30
      volumes:
        - name: trust
          projected:
            sources:
              - configMap:
                  items:
                    - key: signing.pub
                      path: signing.pub
                  name: tributary-trust
        - hostPath:
            path: {{ .Values.agent.storePath | quote }}
            type: DirectoryOrCreate
          name: store
        {{- if .Values.agent.tls.secretName }}
        - name: agent-tls
          secret:
            secretName: {{ .Values.agent.tls.secretName | quote }}
            defaultMode: 288
        {{- end }}
        {{- if .Values.agent.tokens.secretName }}
        - name: agent-tokens
          secret:
            secretName: {{ .Values.agent.tokens.secretName | quote }}
            defaultMode: 288
        {{- end }}
      {{- if .Values.agent.hostNetwork }}
      hostNetwork: true
      {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with (include "tributary.agentNodeSelector" . | fromYaml) }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.agent.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with (include "tributary.agentAffinity" . | fromYaml) }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if .Values.agent.priorityClassName }}
      priorityClassName: {{ .Values.agent.priorityClassName | quote }}
      {{- end }}
      {{- with .Values.agent.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if .Values.agent.runtimeClassName }}
      runtimeClassName: {{ .Values.agent.runtimeClassName | quote }}
      {{- end }}
  {{- with (include "tributary.servingUpdateStrategy" . | fromYaml) }}
  updateStrategy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
---
apiVersion: apps/v1
kind: DaemonSet
metadata:
  labels:
    app.kubernetes.io/component: agent-fetcher
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    app.kubernetes.io/name: tributary
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  name: tributary-agent-fetcher
  namespace: {{ .Release.Namespace | quote }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/component: agent-fetcher
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/name: tributary
  template:
    metadata:
      labels:
        app.kubernetes.io/component: agent-fetcher
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/name: tributary
      {{- with .Values.agent.fetcher.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: false
      containers:
        - args:
            - fetch
            - --state-folder=/var/lib/tributary
          env:
            - name: TRIBUTARY_HUB_ADDRESS
              value: {{ include "tributary.hubAddress" . | quote }}
            - name: TRIBUTARY_HUB_CA
              valueFrom:
                configMapKeyRef:
                  key: ca.crt
                  name: tributary-trust
            - name: TRIBUTARY_POD_UID
              valueFrom:
                fieldRef:
                  fieldPath: metadata.uid
            - name: HTTPS_PROXY
              value: {{ .Values.proxy.edge | quote }}
            - name: NODE_OPTIONS
              value: --max-semi-space-size=1
          image: {{ include "tributary.image" (list .Values.image.edgeAgent .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.edgeAgent.pullPolicy }}
          name: fetcher
          terminationMessagePolicy: File
          volumeMounts:
            - mountPath: /var/run/secrets/tributary
              name: token
              readOnly: true
            - mountPath: /var/lib/tributary
              name: store
          {{- with .Values.agent.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.agent.fetcher.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
      dnsPolicy: Default
      enableServiceLinks: false
      serviceAccountName: tributary-agent
      terminationGracePeriodSeconds: 30
      volumes:
        - name: token
          projected:
            sources:
              - serviceAccountToken:
                  audience: tributary-hub
                  expirationSeconds: 604800
                  path: token
              - configMap:
                  items:
                    - key: ca.crt
                      path: hub-ca.crt
                  name: tributary-trust
        - hostPath:
            path: {{ .Values.agent.storePath | quote }}
            type: DirectoryOrCreate
          name: store
      {{- if .Values.agent.hostNetwork }}
      hostNetwork: true
      {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with (include "tributary.agentNodeSelector" . | fromYaml) }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.agent.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with (include "tributary.agentAffinity" . | fromYaml) }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if .Values.agent.priorityClassName }}
      priorityClassName: {{ .Values.agent.priorityClassName | quote }}
      {{- end }}
      {{- with .Values.agent.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- with (include "tributary.agentUpdateStrategy" . | fromYaml) }}
  updateStrategy:
    {{- toYaml . | nindent 4 }}
  {{- end }}
{{- end }}
