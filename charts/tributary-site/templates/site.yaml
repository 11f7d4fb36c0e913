{{- $name := .Release.Name | quote }}
{{- $labels := dict "app.kubernetes.io/name" "tributary-site" "app.kubernetes.io/instance" .Release.Name | toJson }}
{{- /* A pod cannot start if two of its volumes name the same claim. */}}
{{- $volumes := dict }}
{{- $directories := dict }}
{{- range $key, $value := .Values.datasets }}
{{- if eq (empty .claim) (empty .hostPath) }}{{ fail (printf "datasets.%s: set either claim or hostPath" $key) }}{{ end }}
{{- with .claim }}{{ $_ := set $volumes . (printf "data-%s" (sha256sum . | trunc 8)) }}{{ end }}
{{- with .hostPath }}{{ $_ := set $directories (clean .) (printf "host-%s" (sha256sum (clean .) | trunc 8)) }}{{ end }}
{{- end }}
{{- /* fromYaml reads only the first document, and a Secret in a later one must not reach the ConfigMap. */}}
{{- $documents := list }}
{{- range regexSplit "(?m)^---" (.Values.profile | default "") -1 }}{{ with fromYaml . }}{{ $documents = append $documents . }}{{ end }}{{ end }}
{{- if gt (len $documents) 1 }}{{ fail "profile: the file has several objects; keep only the DeviceProfile" }}{{ end }}
{{- $profile := first $documents | default dict }}
{{- if and .Values.profile (ne (toString $profile.kind) "DeviceProfile") }}
{{- fail (printf "profile: %s; pass the file of a DeviceProfile with --set-file profile=FILE" ($profile.Error | default "its kind is not DeviceProfile")) }}
{{- end }}
{{- $secrets := dict }}
{{- range concat (dig "spec" "sensors" nil $profile | default list) (dig "spec" "actuators" nil $profile | default list) }}
{{- with dig "secretRef" "name" "" (.mqtt | default .opcua | default dict) }}
{{- $_ := set $secrets (toString .) (printf "secret-%s" (sha256sum (toString .) | trunc 8)) }}
{{- end }}
{{- end }}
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
      # A stricter policy, or an error in a profile, must not wait for the kubelet to update its file.
      annotations:
        checksum/policy: {{ toJson .Values.policy | sha256sum | quote }}
        {{- with .Values.profile }}
        checksum/profile: {{ sha256sum . | quote }}
        {{- end }}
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
            {{- $root := $value.claim | empty | ternary (printf "/host%s" (clean (toString $value.hostPath))) (printf "/data/%s" (toString $value.claim)) }}
            - {{ printf "--dataset=%s=%s/%s" $key $root ($value.path | default "") | quote }}
            {{- end }}
            - --policy=/policy/policy.yaml
            {{- if .Values.profile }}
            - --profile=/policy/profile.yaml
            - --secrets-folder=/secrets
            {{- end }}
            {{- if .Values.service }}
            - --host=0.0.0.0
            {{- end }}
          env:
            - { name: TRIBUTARY_SITE_FOLDER, value: /state/site }
            {{- with .Values.proxy }}
            - { name: HTTPS_PROXY, value: {{ quote . }} }
            {{- end }}
          # `helm --wait` then returns only when the site has its key.
          startupProbe:
            exec: { command: [node, main.mjs, site, manifest] }
            initialDelaySeconds: 5
            periodSeconds: 3
            timeoutSeconds: 30
            failureThreshold: 100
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
            {{- range $path, $volume := $directories }}
            - { name: {{ $volume }}, mountPath: {{ printf "/host%s" $path | quote }}, readOnly: true }
            {{- end }}
            {{- range $secret, $volume := $secrets }}
            - { name: {{ $volume }}, mountPath: {{ printf "/secrets/%s" $secret | quote }}, readOnly: true }
            {{- end }}
      volumes:
        - { name: state, persistentVolumeClaim: { claimName: {{ .Values.state.claim | default (printf "%s-state" .Release.Name) | quote }} } }
        - { name: tmp, emptyDir: {} }
        - { name: policy, configMap: { name: {{ $name }} } }
        {{- range $claim, $volume := $volumes }}
        - { name: {{ $volume }}, persistentVolumeClaim: { claimName: {{ quote $claim }}, readOnly: true } }
        {{- end }}
        {{- range $path, $volume := $directories }}
        - { name: {{ $volume }}, hostPath: { path: {{ quote $path }}, type: Directory } }
        {{- end }}
        {{- /* One missing Secret must not stop the other connections. The site's status names it. */}}
        {{- range $secret, $volume := $secrets }}
        - { name: {{ $volume }}, secret: { secretName: {{ quote $secret }}, optional: true } }
        {{- end }}
---
apiVersion: v1
kind: ConfigMap
metadata: { name: {{ $name }}, labels: {{ $labels }} }
data:
  policy.yaml: {{ .Values.policy | default (dict "approval" "EachCampaign") | toYaml | quote }}
  {{- with .Values.profile }}
  profile.yaml: {{ toJson . }}
  {{- end }}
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
