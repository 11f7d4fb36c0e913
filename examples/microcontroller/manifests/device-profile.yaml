# Each node offers the version of the EdgeModel vibration that it serves. The chart needs
# agent.tfliteDownloads: [NAMESPACE/vibration]. Set your broker's address.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: pump-gateways
spec:
  nodeSelector:
    matchLabels:
      example.com/role: pump-gateway
  microcontrollers:
    coapPort: 5683
    httpPort: 8090
    models:
      - name: vibration
        mqtt:
          address: mqtt://127.0.0.1:1883
          topic: models/{node}/vibration
