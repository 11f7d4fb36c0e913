# The network of the traffic example, which takes nine series of ten minutes. It is loaded from a ConfigMap:
#   kubectl create configmap counts-model --from-file=model.onnx=examples/counts/model.onnx
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: counts
spec:
  source:
    storageUri: configmap://counts-model/model.onnx
    digest: sha256:196467ee06280a6adff91c1c96cb7f998707e2d7067f9a5db2e28c9d7c0bf0a8
  inputs:
    - columns:
        # km/h; empty for a minute without vehicles
        - {
            name: speed,
            scale: { type: Fixed, fixed: { width: 50 } },
            missing: { type: Fixed, fixed: { value: 50 } },
          }
        - { name: density, scale: { type: Fixed, fixed: { width: 60 } } }
        - { name: entered, scale: { type: Fixed, fixed: { width: 10 } } }
        - { name: left, scale: { type: Fixed, fixed: { width: 10 } } }
        - { name: waiting, scale: { type: Fixed, fixed: { width: 100 } } }
        - { name: service }
        - { name: limit, scale: { type: Fixed, fixed: { width: 50 } } }
        - { name: length, scale: { type: Fixed, fixed: { width: 300 } } }
        - { name: signals }
      window: { rows: 10, order: ColumnsFirst, everySeconds: 1200, maximumGapSeconds: 60 }
  outputs:
    # The level of service is a trailing five-minute mean, so this label is centered on ten minutes ahead.
    - { column: service, ahead: 12, below: [0.67, 0.4], classes: [free, slow, jammed] }
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
