# The network of ../model.onnx. It is loaded from a ConfigMap:
#   kubectl create configmap traffic-model --from-file=model.onnx=examples/traffic/model.onnx
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: traffic-forecast
spec:
  source:
    storageUri: configmap://traffic-model/model.onnx
    digest: sha256:196467ee06280a6adff91c1c96cb7f998707e2d7067f9a5db2e28c9d7c0bf0a8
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
      window: { rows: 10, order: ColumnsFirst, everySeconds: 1200 }
  outputs:
    # Service is the trailing five-minute mean speed as a fraction of the limit, so this label is centered on ten minutes ahead.
    - { column: service, ahead: 12, below: [0.67, 0.4], classes: [free, slow, jammed] }
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
