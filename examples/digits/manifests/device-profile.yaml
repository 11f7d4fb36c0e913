# Selects the edge nodes that have digits and gives the path of the data on each node.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: digits
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  datasets:
    - name: digits
      hostPath: /srv/tributary/digits/samples.csv
      labelColumns: [label]
