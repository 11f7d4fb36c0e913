{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
apiVersion: v1
kind: Service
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
  {{- with .Values.hub.service.annotations }}
  annotations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
spec:
  ports:
    - name: hub
      port: 8443
      targetPort: hub
      {{- if eq .Values.hub.service.type "NodePort" }}
      nodePort: {{ .Values.hub.service.nodePort }}
      {{- end }}
  selector:
    app.kubernetes.io/component: hub
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/name: tributary
  type: {{ .Values.hub.service.type }}
---
apiVersion: apps/v1
kind: StatefulSet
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
  replicas: 1
  selector:
    matchLabels:
      app.kubernetes.io/component: hub
      app.kubernetes.io/instance: {{ .Release.Name | quote }}
      app.kubernetes.io/name: tributary
  serviceName: tributary-hub
  template:
    metadata:
      labels:
        app.kubernetes.io/component: hub
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/name: tributary
      {{- with .Values.hub.podAnnotations }}
      annotations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
    spec:
      automountServiceAccountToken: true
      containers:
        - args:
            - hub
          env:
            - name: POD_NAMESPACE
              valueFrom:
                fieldRef:
                  fieldPath: metadata.namespace
            - name: TRIBUTARY_OPERATOR_SERVICE_ACCOUNT
              value: tributary-operator
            - name: TRIBUTARY_AGENT_SERVICE_ACCOUNT
              value: tributary-agent
            - name: TRIBUTARY_TLS_FOLDER
              value: /etc/tributary/tls
            - name: TRIBUTARY_SIGNING_FOLDER
              value: /etc/tributary/signing
            - name: TRIBUTARY_DATA_FOLDER
              value: /var/lib/tributary
            - name: TRIBUTARY_PUBLISHING_FOLDER
              value: /etc/tributary/publishing
            - name: TRIBUTARY_ROUND_EXPORT_URI
              value: {{ include "tributary.roundExportUri" . | quote }}
            - name: TRIBUTARY_ALLOWED_SOURCES
              value: {{ join " " .Values.hub.allowedSources | quote }}
            - name: TRIBUTARY_SOURCE_SECRETS
              value: {{ .Values.hub.sourceSecrets | quote }}
            - name: TRIBUTARY_ORPHAN_GRACE_SECONDS
              value: {{ .Values.hub.orphanGraceSeconds | int | quote }}
            - name: TRIBUTARY_LOG_LEVEL
              value: {{ .Values.logLevel | quote }}
            - name: HTTPS_PROXY
              value: {{ .Values.proxy.hub | quote }}
            - name: NO_PROXY
              value: {{ join "," .Values.proxy.exceptions | quote }}
            - name: NODE_EXTRA_CA_CERTS
              value: {{ ternary "/etc/tributary/authorities/ca.crt" "" (ne .Values.authorities.configMap "") | quote }}
            {{- if .Values.twins.enabled }}
            - name: TRIBUTARY_TWINS_TLS_FOLDER
              value: /etc/tributary/twins-tls
            {{- end }}
            {{- if .Values.twins.enabled }}
            - name: TRIBUTARY_TWINS_LIMITS
              value: {{ .Values.twins.limits | toJson | quote }}
            {{- end }}
          image: {{ include "tributary.image" (list .Values.image.operator .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.operator.pullPolicy }}
          livenessProbe:
            failureThreshold: 6
            httpGet:
              path: /healthz
              port: health
            periodSeconds: 10
          name: hub
          ports:
            - containerPort: 8443
              name: hub
            - containerPort: 8080
              name: health
            {{- if .Values.twins.enabled }}
            - name: twins
              containerPort: 8444
            {{- end }}
          readinessProbe:
            httpGet:
              path: /readyz
              port: health
            periodSeconds: 5
          terminationMessagePolicy: FallbackToLogsOnError
          volumeMounts:
            {{- if .Values.authorities.configMap }}
            - name: authorities
              mountPath: /etc/tributary/authorities
              readOnly: true
            {{- end }}
            {{- if .Values.hub.publish.registrySecret }}
            - name: registries
              mountPath: /etc/tributary/publishing/registries
              readOnly: true
            {{- end }}
            - mountPath: /etc/tributary/tls
              name: tls
              readOnly: true
            {{- if .Values.hub.publish.s3Secret }}
            - name: s3
              mountPath: /etc/tributary/publishing/s3
              readOnly: true
            {{- end }}
            {{- if .Values.hub.roundExport.s3Secret }}
            - name: rounds
              mountPath: /etc/tributary/publishing/rounds
              readOnly: true
            {{- end }}
            - mountPath: /etc/tributary/signing
              name: signing
              readOnly: true
            - mountPath: /var/lib/tributary
              name: data
            {{- if .Values.twins.enabled }}
            - name: twins-tls
              mountPath: /etc/tributary/twins-tls
              readOnly: true
            {{- end }}
          {{- with .Values.hub.securityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.hub.resources }}
          resources:
            {{- toYaml . | nindent 12 }}
          {{- end }}
      serviceAccountName: tributary-hub
      terminationGracePeriodSeconds: 30
      volumes:
        {{- if .Values.authorities.configMap }}
        - name: authorities
          configMap:
            name: {{ .Values.authorities.configMap | quote }}
            items:
              - key: {{ .Values.authorities.key | quote }}
                path: ca.crt
        {{- end }}
        {{- if .Values.hub.publish.registrySecret }}
        - name: registries
          secret:
            secretName: {{ .Values.hub.publish.registrySecret | quote }}
            defaultMode: 288
            optional: true
        {{- end }}
        - name: tls
          secret:
            defaultMode: 288
            secretName: tributary-hub-tls
        {{- if .Values.hub.publish.s3Secret }}
        - name: s3
          secret:
            secretName: {{ .Values.hub.publish.s3Secret | quote }}
            defaultMode: 288
            optional: true
        {{- end }}
        {{- if .Values.hub.roundExport.s3Secret }}
        - name: rounds
          secret:
            secretName: {{ .Values.hub.roundExport.s3Secret | quote }}
            defaultMode: 288
            optional: true
        {{- end }}
        - name: signing
          secret:
            defaultMode: 288
            secretName: tributary-signing-key
        {{- if eq .Values.hub.persistence.type "EmptyDir" }}
        - name: data
          emptyDir:
            sizeLimit: {{ .Values.hub.persistence.size | quote }}
        {{- end }}
        {{- if eq .Values.hub.persistence.type "HostPath" }}
        - name: data
          hostPath:
            path: {{ .Values.hub.persistence.hostPath | quote }}
            type: Directory
        {{- end }}
        {{- if .Values.twins.enabled }}
        - name: twins-tls
          secret:
            secretName: tributary-twins-tls
            defaultMode: 288
            optional: true
        {{- end }}
      {{- with .Values.imagePullSecrets }}
      imagePullSecrets:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.hub.nodeSelector }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.hub.tolerations }}
      tolerations:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.hub.affinity }}
      affinity:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- if .Values.hub.priorityClassName }}
      priorityClassName: {{ .Values.hub.priorityClassName | quote }}
      {{- end }}
      {{- with .Values.hub.podSecurityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
  {{- if eq .Values.hub.persistence.type "PersistentVolumeClaim" }}
  persistentVolumeClaimRetentionPolicy:
    whenDeleted: {{ ternary "Retain" "Delete" .Values.hub.persistence.keep }}
    whenScaled: Retain
  {{- end }}
  {{- if eq .Values.hub.persistence.type "PersistentVolumeClaim" }}
  volumeClaimTemplates:
    - metadata:
        name: data
        labels:
          app.kubernetes.io/name: tributary
          app.kubernetes.io/instance: {{ .Release.Name | quote }}
          app.kubernetes.io/component: hub
      spec:
        accessModes:
          - ReadWriteOnce
        {{- if .Values.hub.persistence.storageClassName }}
        storageClassName: {{ .Values.hub.persistence.storageClassName | quote }}
        {{- end }}
        resources:
          requests:
            storage: {{ .Values.hub.persistence.size | quote }}
  {{- end }}
