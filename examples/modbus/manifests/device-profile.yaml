# The sensor and actuators for ../flow.json. Set your broker's address, and an EdgeModel that predicts a temperature.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: rooms
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  sensors:
    - name: plant
      mqtt: { address: 'mqtt://192.0.2.20:1883', topic: 'plant/{device}' }
      properties: [{ name: temperature }, { name: speed }]
  datasets:
    - { name: plant, sensor: plant }
  actuators:
    - name: fan
      mqtt: { address: 'mqtt://192.0.2.20:1883', topic: commands/plant }
      model: temperature
      dataset: plant
      switchOn: { atLeast: 30, payload: '{"device":"{device}","fan":true}' }
      switchOff: { below: 25, payload: '{"device":"{device}","fan":false}' }
      failSafe: { afterSeconds: 5, payload: '{"device":"{device}","fan":true}' }
      # The flow drops commands while the Modbus server is down, and a restarted server may have lost its outputs.
      repeatSeconds: 5
    - name: set-point
      mqtt: { address: 'mqtt://192.0.2.20:1883', topic: commands/plant }
      model: temperature
      dataset: plant
      setPoint: { minimum: -20, maximum: 40, payload: '{"device":"{device}","setPoint":{value}}' }
      failSafe: { afterSeconds: 5, payload: '{"device":"{device}","setPoint":18}' }
      repeatSeconds: 5
