# Each node collects the messages about its own district, reports its predictions as twins, and switches the signals.
# Time is compressed: a simulated minute lasts 2 seconds. Set your broker's address.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata:
  name: city
spec:
  nodeSelector:
    matchExpressions:
      - { key: node-role.kubernetes.io/edge, operator: Exists }
  link: { technology: LTE, bandwidth: 1250k, uploadBandwidth: 250k }
  sensors:
    # One message per minute and road segment. examples/traffic/README.md describes the series.
    - name: roadside
      mqtt: { address: 'mqtt://127.0.0.1:1883', topic: 'city/{node}/roadside/{device}' }
      timestamp: time
      retentionSeconds: 14400 # ten simulated days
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
        - { name: slowdown } # travel time over the last five minutes divided by the free-flow time, from 1 to 10
        - { name: usual_slowdown } # its mean on earlier days
    # The log of blocked lanes. An entry arrives five minutes late, and covers the minutes since the previous one.
    - name: control-room
      mqtt: { address: 'mqtt://127.0.0.1:1883', topic: 'city/{node}/control-room/{device}' }
      timestamp: time
      retentionSeconds: 14400
      properties:
        - { name: open } # 0 if the lane is blocked
  datasets:
    - { name: congestion, sensor: roadside, report: { model: congestion } }
    - { name: incidents, sensor: roadside, report: { model: incidents } }
    - { name: control-room, sensor: control-room }
  actuators:
    - name: signals
      mqtt: { address: 'mqtt://127.0.0.1:1883', topic: 'city/signals/{device}/plan' }
      model: congestion
      dataset: congestion
      switchOn: { atLeast: 2.5, payload: relief } # a jam is forecast
      switchOff: { below: 2, payload: normal }
      holdSeconds: 10
      failSafe: { afterSeconds: 20, payload: normal }
