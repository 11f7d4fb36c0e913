{{- $name := .Release.Name | quote }}
{{- $labels := dict "app.kubernetes.io/name" "tributary-site" "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- /* A pod cannot start if two of its volumes name the same claim. */}}
{{- $volumes := dict }}
{{- range .Values.datasets }}{{ $_ := set $volumes .claim (printf "data-%s" (sha256sum .claim | trunc 8)) }}{{ end }}
{{- if hasKey $volumes .Values.state.claim }}{{ fail "state.claim must not be the claim of a data set" }}{{ end }}
apiVersion: apps/v1
kind: Deployment
metadata: { name: {{ $name }}, labels: {{ $labels }} }
spec:
  replicas: 1
  strategy: { type: Recreate }
  selector: { matchLabels: {{ $labels }} }
  template:
    metadata:
      labels: {{ $labels }}
      # A stricter policy must not wait for the kubelet to update its file.
      annotations: { checksum/policy: {{ toJson .Values.policy | sha256sum | quote }} }
    spec:
      automountServiceAccountToken: false
      enableServiceLinks: false
      securityContext: {{ toJson .Values.podSecurityContext }}
      imagePullSecrets: {{ toJson .Values.imagePullSecrets }}
      nodeSelector: {{ toJson .Values.nodeSelector }}
      tolerations: {{ toJson .Values.tolerations }}
      containers:
        - name: site
          {{- /* The image of 0.4.0 has another default name, and an upgrade can combine either default with either image. */}}
          {{- $default := eq .Values.image.tag "0.4.0" | ternary "tributary/edge-agent" "tributary.invalid/edge-agent" }}
          {{- $repository := regexReplaceAll "^tributary(\\.invalid)?/edge-agent$" .Values.image.repository $default }}
          image: {{ printf "%s:%s" $repository (.Values.image.tag | default .Chart.AppVersion) | quote }}
          imagePullPolicy: {{ .Values.image.pullPolicy }}
          args:
            - join
            - {{ required "hub is required: the hub's address, as host:port" .Values.hub | quote }}
            - --trust={{ required "trust is required: the center gets it from tributary keys fingerprint" .Values.trust }}
            - {{ printf "--name=%s" (.Values.name | default .Release.Name) | quote }}
            {{- range $key, $value := .Values.labels }}
            - {{ printf "--label=%s=%v" $key $value | quote }}
            {{- end }}
            {{- range .Values.namespaces }}
            - {{ printf "--namespace=%v" . | quote }}
            {{- end }}
            {{- range $key, $value := .Values.datasets }}
            - {{ printf "--dataset=%s=/data/%s/%s" $key $value.claim ($value.path | default "") | quote }}
            {{- end }}
            - --policy=/policy/policy.yaml
            {{- if .Values.service }}
            - --host=0.0.0.0
            {{- end }}
          env:
            - { name: TRIBUTARY_SITE_FOLDER, value: /state/site }
            {{- with .Values.proxy }}
            - { name: HTTPS_PROXY, value: {{ quote . }} }
            {{- end }}
          resources: {{ toJson .Values.resources }}
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: state, mountPath: /state }
            - { name: tmp, mountPath: /tmp }
            - { name: policy, mountPath: /policy, readOnly: true }
            {{- range $claim, $volume := $volumes }}
            - { name: {{ $volume }}, mountPath: {{ printf "/data/%s" $claim | quote }}, readOnly: true }
            {{- end }}
      volumes:
        - { name: state, persistentVolumeClaim: { claimName: {{ .Values.state.claim | default (printf "%s-state" .Release.Name) | quote }} } }
        - { name: tmp, emptyDir: {} }
        - { name: policy, configMap: { name: {{ $name }} } }
        {{- range $claim, $volume := $volumes }}
        - { name: {{ $volume }}, persistentVolumeClaim: { claimName: {{ quote $claim }}, readOnly: true } }
        {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: {{ $name }}, labels: {{ $labels }} }
data:
  policy.yaml: {{ .Values.policy | default (dict "approval" "EachCampaign") | toYaml | quote }}
{{- if not .Values.state.claim }}
---
apiVersion: v1
kind: PersistentVolumeClaim
metadata:
  name: {{ .Release.Name }}-state
  labels: {{ $labels }}
  annotations: { helm.sh/resource-policy: keep }
spec:
  accessModes: [ReadWriteOnce]
  resources: { requests: { storage: {{ .Values.state.size }} } }
  {{- with .Values.state.storageClass }}
  storageClassName: {{ quote . }}
  {{- end }}
{{- end }}
{{- if .Values.service }}
---
apiVersion: v1
kind: Service
metadata: { name: {{ $name }}, labels: {{ $labels }} }
spec:
  selector: {{ $labels }}
  ports: [{ name: http, port: 8000 }]
{{- end }}
