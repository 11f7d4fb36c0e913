{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
{{- if .Values.exampleData.enabled }}
apiVersion: apps/v1
kind: DaemonSet
metadata:
  name: tributary-example
  labels:
    app.kubernetes.io/name: tributary
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/component: example
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  namespace: {{ .Release.Namespace | quote }}
spec:
  selector:
    matchLabels:
      app.kubernetes.io/name: tributary
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/component: example
      tributary.dev/writes: example
  updateStrategy:
    rollingUpdate:
      maxUnavailable: 100%
  template:
    metadata:
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: example
        tributary.dev/writes: example
      {{- with .Values.agent.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      serviceAccountName: tributary-agent
      automountServiceAccountToken: false
      enableServiceLinks: false
      dnsPolicy: Default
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
      {{- with (include "tributary.agentAffinity" . | fromYaml) }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.agent.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.agent.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      containers:
        - name: data
          image: {{ include "tributary.image" (list .Values.image.edgeAgent .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.edgeAgent.pullPolicy }}
          resources:
            requests:
              cpu: 150m
              memory: 32Mi
            limits:
              memory: 128Mi
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities:
              drop:
                - ALL
            runAsUser: 0
            runAsNonRoot: false
          args:
            - write-example
            - --file=/example/pumps.csv
            - --node=$(NODE_NAME)
          env:
            - name: NODE_NAME
              valueFrom:
                fieldRef:
                  fieldPath: spec.nodeName
          volumeMounts:
            - name: data
              mountPath: /example
      volumes:
        - name: data
          hostPath:
            path: /var/lib/tributary-example
            type: DirectoryOrCreate
{{- end }}
