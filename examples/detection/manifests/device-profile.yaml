# Each node has images and their boxes, such as /srv/tributary/detection/0001.jpg and 0001.txt.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: detection
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  datasets:
    - name: detection
      hostPath: /srv/tributary/detection
      files: '*'
      allowTrainers: true # the trainer reads the directory itself, and is trusted with it
