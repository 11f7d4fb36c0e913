# Replaces ../manifests/device-profile.yaml: each node collects messages from the roadside controllers of its own
# district and trains on them. Set your broker's address.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: traffic
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  sensors:
    - name: segments
      mqtt: { address: 'mqtt://192.0.2.20:1883', topic: 'traffic/{node}/{device}/minute' }
      timestamp: time
      stepSeconds: 60
      properties:
        - { name: speed }
        - { name: density }
        - { name: entered }
        - { name: left }
        - { name: upstream_speed }
        - { name: upstream_density }
        - { name: downstream_speed }
        - { name: downstream_density }
        - { name: limit }
        - { name: service }
  datasets:
    - { name: traffic, sensor: segments }
