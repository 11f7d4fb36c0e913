# Publishes an event with the number of cars and pedestrians for each frame that a camera sends, and reports that number
# as the camera's twin. Set your broker's address.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: camera
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  sensors:
    - name: camera
      format: JPEG
      frames: { storeEverySeconds: 60 } # the model still gets every frame
      mqtt: { address: 'mqtt://127.0.0.1:1883', topic: 'cameras/{node}/{device}/frame' }
  datasets:
    - { name: frames, sensor: camera, report: { model: detection } }
  actuators:
    - name: events
      mqtt: { address: 'mqtt://127.0.0.1:1883', topic: 'cameras/{node}/{device}/events' }
      model: detection
      dataset: frames
