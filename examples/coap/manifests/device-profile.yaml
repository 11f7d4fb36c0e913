# Nodes train on the readings that the bridge publishes. Set your broker's address.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: presses
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  sensors:
    - name: pressure
      mqtt: { address: 'mqtt://192.0.2.20:1883', topic: 'coap/{device}' }
      stepSeconds: 10
      properties:
        - { name: pressure }
  datasets:
    - { name: pressure, sensor: pressure }
