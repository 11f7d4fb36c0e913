# Selects the edge nodes (one per district) and their station logs: one row per minute and road segment.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: counts
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  datasets:
    - name: counts
      hostPath: /srv/tributary/counts/samples.csv
      time: { column: time }
      groupBy: [segment]
