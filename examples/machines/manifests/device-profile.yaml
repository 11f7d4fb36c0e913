# Each node trains on its machine's stored log, and watches the live readings. Set your broker's address.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: machines
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  sensors:
    - name: vibration
      mqtt: { address: 'mqtt://192.0.2.20:1883', topic: 'machines/{node}/{device}/vibration' }
      timestamp: time
      properties:
        - { name: speed }
        - { name: current }
        - { name: radial }
        - { name: axial }
        - { name: kurtosis }
        - { name: temperature }
  datasets:
    - name: machines
      hostPath: /srv/tributary/machines/samples.csv
      time: { column: time }
      groupBy: [machine]
    - { name: live, sensor: vibration }
  actuators:
    - name: beacon
      mqtt: { address: 'mqtt://192.0.2.20:1883', topic: 'machines/{node}/{device}/beacon' }
      model: machines
      dataset: live
      switchOn: { class: anomaly, payload: inspect }
      switchOff: { class: normal, payload: ok }
      holdSeconds: 300
      failSafe: { afterSeconds: 600, payload: unknown }
