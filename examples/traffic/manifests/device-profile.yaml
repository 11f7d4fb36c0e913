# Selects the edge nodes (one per district) and their logs: one row per minute and road segment.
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
      time: { column: time }
      groupBy: [day, segment] # no sample spans a night
