# Runs the cloud application with permission to read the twins of one DeviceProfile, and nothing else.
# README.md has the commands that create the three ConfigMaps.
apiVersion: v1
kind: ServiceAccount
metadata:
  name: city-app
automountServiceAccountToken: false
---
apiVersion: rbac.authorization.k8s.io/v1
kind: Role
metadata:
  name: city-app
rules:
  - { apiGroups: [tributary.dev], resources: [deviceprofiles/twins], resourceNames: [city], verbs: [get] }
---
apiVersion: rbac.authorization.k8s.io/v1
kind: RoleBinding
metadata:
  name: city-app
roleRef: { apiGroup: rbac.authorization.k8s.io, kind: Role, name: city-app }
subjects:
  - { kind: ServiceAccount, name: city-app }
---
apiVersion: apps/v1
kind: Deployment
metadata:
  name: city-app
spec:
  selector:
    matchLabels: { app.kubernetes.io/name: city-app }
  template:
    metadata:
      labels: { app.kubernetes.io/name: city-app }
    spec:
      serviceAccountName: city-app
      # Edge nodes cannot reach Services.
      affinity:
        nodeAffinity:
          requiredDuringSchedulingIgnoredDuringExecution:
            nodeSelectorTerms:
              - matchExpressions: [{ key: node-role.kubernetes.io/edge, operator: DoesNotExist }]
      securityContext:
        runAsNonRoot: true
        runAsUser: 65532
        seccompProfile: { type: RuntimeDefault }
      containers:
        - name: app
          # Any image with Node.js 26 will do, also Tributary's operator image.
          image: docker.io/library/node:26-slim
          # The files of a ConfigMap are symbolic links into a directory that lacks web/.
          command:
            - /usr/local/bin/node
            - --preserve-symlinks
            - --preserve-symlinks-main
            - --disable-warning=ExperimentalWarning
            - /city/main.ts
          env:
            - { name: PORT, value: '8088' }
            - { name: TWINS_URL, value: 'https://tributary-twins.tributary-system.svc:8444' }
            - { name: TWINS_CA_FILE, value: /var/run/twins/ca.crt }
            - { name: TWINS_TOKEN_FILE, value: /var/run/twins/token }
            - { name: TWINS_NAMESPACE, valueFrom: { fieldRef: { fieldPath: metadata.namespace } } }
          resources:
            requests: { cpu: 20m, memory: 96Mi }
            limits: { memory: 256Mi }
          securityContext:
            allowPrivilegeEscalation: false
            readOnlyRootFilesystem: true
            capabilities: { drop: [ALL] }
          volumeMounts:
            - { name: app, mountPath: /city }
            - { name: web, mountPath: /city/web }
            - { name: twins, mountPath: /var/run/twins }
      volumes:
        - { name: app, configMap: { name: city-app } }
        - { name: web, configMap: { name: city-web } }
        - name: twins
          projected:
            sources:
              - serviceAccountToken: { audience: tributary-twins, expirationSeconds: 600, path: token }
              - configMap: { name: twins-ca }
