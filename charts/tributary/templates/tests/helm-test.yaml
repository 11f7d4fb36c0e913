{{- /* Generated from charts/ by `make generate`. Do not edit. */}}
{{- include "tributary.applyDefaults" . -}}
{{- if include "tributary.seesCluster" . }}
apiVersion: v1
kind: List
metadata:
  name: tributary-helm-test
  annotations:
    helm.sh/hook: test
    helm.sh/hook-delete-policy: before-hook-creation,hook-succeeded
items:
  - apiVersion: v1
    kind: ServiceAccount
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
      namespace: {{ .Release.Namespace | quote }}
  - apiVersion: rbac.authorization.k8s.io/v1
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
    kind: ClusterRole
    rules:
      - apiGroups:
          - ""
        resources:
          - nodes
        verbs:
          - list
  - apiVersion: rbac.authorization.k8s.io/v1
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
    kind: ClusterRoleBinding
    roleRef:
      apiGroup: rbac.authorization.k8s.io
      kind: ClusterRole
      name: tributary-helm-test
    subjects:
      - kind: ServiceAccount
        name: tributary-helm-test
        namespace: {{ .Release.Namespace | quote }}
  - apiVersion: rbac.authorization.k8s.io/v1
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
      namespace: {{ .Release.Namespace | quote }}
    kind: Role
    rules:
      - apiGroups:
          - ""
        resources:
          - pods
        verbs:
          - list
      - apiGroups:
          - tributary.dev
        resources:
          - deviceprofiles
          - edgemodels
          - federatedrounds
        resourceNames:
          - tributary-helm-test
        verbs:
          - get
  - apiVersion: rbac.authorization.k8s.io/v1
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
      namespace: {{ .Release.Namespace | quote }}
    kind: RoleBinding
    roleRef:
      apiGroup: rbac.authorization.k8s.io
      kind: Role
      name: tributary-helm-test
    subjects:
      - kind: ServiceAccount
        name: tributary-helm-test
        namespace: {{ .Release.Namespace | quote }}
  {{- if and .Values.agent.enabled (not .Values.agent.hostNetwork) }}
  - apiVersion: v1
    kind: Service
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
      namespace: {{ .Release.Namespace | quote }}
    spec:
      selector:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: agent
      internalTrafficPolicy: Local
      ports:
        - port: {{ .Values.agent.port }}
  {{- end }}
  - apiVersion: apps/v1
    kind: DaemonSet
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
      namespace: {{ .Release.Namespace | quote }}
    spec:
      selector:
        matchLabels:
          app.kubernetes.io/name: tributary
          app.kubernetes.io/instance: {{ .Release.Name | quote }}
          app.kubernetes.io/component: test
          tributary.dev/writes: example
      updateStrategy:
        rollingUpdate:
          maxUnavailable: 100%
      template:
        metadata:
          labels:
            app.kubernetes.io/name: tributary
            app.kubernetes.io/instance: {{ .Release.Name | quote }}
            app.kubernetes.io/component: test
            tributary.dev/writes: example
          {{- with .Values.agent.podAnnotations }}
          annotations:
            {{- toYaml . | nindent 12 }}
          {{- end }}
        spec:
          serviceAccountName: tributary-agent
          automountServiceAccountToken: false
          enableServiceLinks: {{ not .Values.agent.hostNetwork }}
          dnsPolicy: Default
          {{- if .Values.agent.hostNetwork }}
          hostNetwork: true
          {{- end }}
          {{- with .Values.imagePullSecrets }}
          imagePullSecrets:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with (include "tributary.agentNodeSelector" . | fromYaml) }}
          nodeSelector:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with (include "tributary.testAffinity" . | fromYaml) }}
          affinity:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.agent.tolerations }}
          tolerations:
            {{- toYaml . | nindent 12 }}
          {{- end }}
          {{- with .Values.agent.podSecurityContext }}
          securityContext:
            {{- toYaml . | nindent 12 }}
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
                - --file=/example/helm-test.csv
                - --node=$(NODE_NAME)
              env:
                - name: NODE_NAME
                  valueFrom:
                    fieldRef:
                      fieldPath: spec.nodeName
              volumeMounts:
                - name: data
                  mountPath: /example
            {{- if .Values.agent.enabled }}
            - name: check
              image: {{ include "tributary.image" (list .Values.image.edgeAgent .Chart.AppVersion) | quote }}
              imagePullPolicy: {{ .Values.image.edgeAgent.pullPolicy }}
              resources:
                requests:
                  cpu: 10m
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
                - check-example
                - {{ printf "--model=%s.tributary-helm-test" .Release.Namespace | quote }}
                {{- if .Values.agent.hostNetwork }}
                - --host=$(NODE_ADDRESS)
                {{- end }}
                {{- if not .Values.agent.hostNetwork }}
                - --host=$(TRIBUTARY_HELM_TEST_SERVICE_HOST)
                {{- end }}
                - --port
                - {{ .Values.agent.port | quote }}
                {{- if .Values.agent.tls.secretName }}
                - --tls=true
                {{- end }}
              env:
                - name: NODE_ADDRESS
                  valueFrom:
                    fieldRef:
                      fieldPath: status.hostIP
              volumeMounts:
                - name: access
                  mountPath: /access
                  readOnly: true
            {{- end }}
          volumes:
            - name: data
              hostPath:
                path: /var/lib/tributary-example
                type: DirectoryOrCreate
            - name: access
              projected:
                sources:
                  {{- if .Values.agent.tls.secretName }}
                  - secret:
                      name: {{ .Values.agent.tls.secretName | quote }}
                      optional: true
                      items:
                        - key: tls.crt
                          path: tls.crt
                        - key: ca.crt
                          path: ca.crt
                  {{- end }}
                  {{- if .Values.agent.tokens.secretName }}
                  - secret:
                      name: {{ .Values.agent.tokens.secretName | quote }}
                      optional: true
                      items:
                        - key: inference
                          path: inference
                  {{- end }}
  - apiVersion: v1
    kind: ConfigMap
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
      namespace: {{ .Release.Namespace | quote }}
    binaryData:
      model.onnx: CAoSCXRyaWJ1dGFyeTrlAgpKCgVpbnB1dAoNbGluZWFyLndlaWdodAoLbGluZWFyLmJpYXMSBmxpbmVhchoGbGluZWFyIgRHZW1tKg0KBnRyYW5zQhgBoAECOgAKJAoGbGluZWFyEgZvdXRwdXQaBm91dHB1dCIISWRlbnRpdHk6ABIOY2xhc3NpZmljYXRpb24qdwgGCAQQAUINbGluZWFyLndlaWdodEpgAAAAAAAAAIAAAAAAAAAAAAAAAAAAAACAAAAAgAAAAIAAAAAAAAAAgAAAAIAAAACAAAAAAAAAAIAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAACAAAAAgAAAAIAAAAAAKisIBhABQgtsaW5lYXIuYmlhc0oYAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAAWhwKBWlucHV0EhMKEQgBEg0KBxIFYmF0Y2gKAggEYh0KBm91dHB1dBITChEIARINCgcSBWJhdGNoCgIIBkIECgAQFQ==
  - apiVersion: tributary.dev/v1alpha1
    kind: DeviceProfile
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
      namespace: {{ .Release.Namespace | quote }}
    spec:
      {{- with (include "tributary.testSelector" . | fromYaml) }}
      nodeSelector:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      datasets:
        - name: pumps
          hostPath: /var/lib/tributary-example/helm-test.csv
  - apiVersion: tributary.dev/v1alpha1
    kind: EdgeModel
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
      namespace: {{ .Release.Namespace | quote }}
    spec:
      source:
        storageUri: configmap://tributary-helm-test/model.onnx
      inputs:
        - columns:
            - name: flow
            - name: pressure
            - name: vibration
            - name: temperature
      outputs:
        - column: state
          classes:
            - ok
            - bearing
            - cavitation
            - clog
            - dry
            - leak
      {{- if .Values.agent.enabled }}
      serving:
        {{- with (include "tributary.testSelector" . | fromYaml) }}
        nodeSelector:
          {{- toYaml . | nindent 10 }}
        {{- end }}
      {{- end }}
  - apiVersion: tributary.dev/v1alpha1
    kind: FederatedRound
    metadata:
      name: tributary-helm-test
      labels:
        app.kubernetes.io/name: tributary
        app.kubernetes.io/instance: {{ .Release.Name | quote }}
        app.kubernetes.io/component: test
        app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
        app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
        helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
      namespace: {{ .Release.Namespace | quote }}
    spec:
      modelRef:
        name: tributary-helm-test
      dataset: pumps
      rounds: 10
      participants:
        profiles:
          - tributary-helm-test
        perRound: 4
      training:
        optimizer:
          type: SGD
          learningRate: 0.1
      completion:
        minUpdates: 1
        offlineSeconds: 604800
      template:
        {{- with .Values.agent.tolerations }}
        tolerations:
          {{- toYaml . | nindent 10 }}
        {{- end }}
        {{- with .Values.imagePullSecrets }}
        imagePullSecrets:
          {{- toYaml . | nindent 10 }}
        {{- end }}
---
apiVersion: v1
kind: Pod
metadata:
  name: tributary-helm-test
  labels:
    app.kubernetes.io/name: tributary
    app.kubernetes.io/instance: {{ .Release.Name | quote }}
    app.kubernetes.io/component: test
    app.kubernetes.io/version: {{ .Chart.AppVersion | quote }}
    app.kubernetes.io/managed-by: {{ .Release.Service | quote }}
    helm.sh/chart: {{ printf "%s-%s" .Chart.Name .Chart.Version | quote }}
  namespace: {{ .Release.Namespace | quote }}
  annotations:
    helm.sh/hook: test
    helm.sh/hook-weight: "1"
    helm.sh/hook-delete-policy: before-hook-creation
    helm.sh/hook-output-log-policy: hook-failed
    {{- with .Values.operator.podAnnotations }}
    {{- toYaml . | nindent 4 }}
    {{- end }}
spec:
  serviceAccountName: tributary-helm-test
  restartPolicy: Never
  activeDeadlineSeconds: 280
  {{- with .Values.imagePullSecrets }}
  imagePullSecrets:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.operator.nodeSelector }}
  nodeSelector:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  affinity:
    {{- if (.Values.operator.affinity).nodeAffinity }}
    nodeAffinity: {{ (.Values.operator.affinity).nodeAffinity | toJson }}
    {{- end }}
    podAffinity:
      preferredDuringSchedulingIgnoredDuringExecution:
        - weight: 100
          podAffinityTerm:
            topologyKey: kubernetes.io/hostname
            labelSelector:
              matchLabels:
                app.kubernetes.io/name: tributary
                app.kubernetes.io/instance: {{ .Release.Name | quote }}
                app.kubernetes.io/component: operator
  {{- with .Values.operator.tolerations }}
  tolerations:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  {{- with .Values.operator.podSecurityContext }}
  securityContext:
    {{- toYaml . | nindent 4 }}
  {{- end }}
  containers:
    - name: test
      image: {{ include "tributary.image" (list .Values.image.operator .Chart.AppVersion) | quote }}
      imagePullPolicy: {{ .Values.image.operator.pullPolicy }}
      args:
        - helm-test
      env:
        - name: POD_NAMESPACE
          valueFrom:
            fieldRef:
              fieldPath: metadata.namespace
        - name: NODE_NAME
          valueFrom:
            fieldRef:
              fieldPath: spec.nodeName
      {{- with .Values.operator.resources }}
      resources:
        {{- toYaml . | nindent 8 }}
      {{- end }}
      {{- with .Values.operator.securityContext }}
      securityContext:
        {{- toYaml . | nindent 8 }}
      {{- end }}
{{- end }}
