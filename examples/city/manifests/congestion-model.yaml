# Forecasts a road segment's slowdown from its last ten minutes. The untrained network is loaded from a ConfigMap:
#   kubectl create configmap city-models --from-file=congestion.onnx --from-file=incidents.onnx
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: congestion
spec:
  source:
    storageUri: configmap://city-models/congestion.onnx
    digest: sha256:be9814772065638ac9c9cbc7be5c4f7d76537c9f7f7accf424d0c8608b15cf63
  inputs:
    - columns:
        - { name: speed }
        - { name: density }
        - { name: entered }
        - { name: left }
        - { name: upstream_speed }
        - { name: upstream_density }
        - { name: downstream_speed }
        - { name: downstream_density }
        - { name: limit }
        - { name: slowdown, scale: { type: Fixed, fixed: { center: 1, width: 3 } } }
        - { name: usual_slowdown, scale: { type: Fixed, fixed: { center: 1, width: 3 } } }
      # Trains on every third minute, because neighboring windows hardly differ. Predicts every minute.
      window: { rows: 10, order: ColumnsFirst, everySeconds: 6, maximumGapSeconds: 10 }
  outputs:
    # The slowdown covers five minutes, so this label is centered on ten minutes ahead.
    - { column: slowdown, ahead: 12, scale: { type: Fixed, fixed: { center: 1.5, width: 1 } } }
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
