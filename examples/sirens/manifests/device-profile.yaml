# Each node has a directory of recordings for each class, such as /srv/tributary/sirens/wail/0051.wav.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: sirens
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  datasets:
    - name: sirens
      hostPath: /srv/tributary/sirens
      files: '**/*'
      labels: { type: Folder }
