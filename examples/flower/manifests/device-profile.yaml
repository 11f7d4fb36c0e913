# Each node has its own digits. The trainer gets the file's path and reads it in its own way.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: flower
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  datasets:
    - name: flower
      hostPath: /srv/tributary/flower/samples.csv
      allowTrainers: true # an allowed trainer is trusted with this data
