# Each node has a directory of images for each class, such as /srv/tributary/lights/red/0001.png.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: lights
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  datasets:
    - name: lights
      hostPath: /srv/tributary/lights
      files: '**/*'
      labels: { type: Folder }
