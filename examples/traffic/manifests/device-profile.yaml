# Selects the edge nodes (one per district) and gives the path of the samples on each node.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: traffic
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  datasets:
    - name: traffic
      hostPath: /srv/tributary/traffic/samples.csv
      labelColumns: [level]
