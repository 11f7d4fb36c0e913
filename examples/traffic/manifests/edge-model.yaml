# The network of ../model.onnx. It is loaded from a ConfigMap:
#   kubectl create configmap traffic-model --from-file=model.onnx=examples/traffic/model.onnx
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: traffic
spec:
  source:
    storageUri: configmap://traffic-model/model.onnx
    digest: sha256:196467ee06280a6adff91c1c96cb7f998707e2d7067f9a5db2e28c9d7c0bf0a8
  outputs:
    - { classes: ['0', '1', '2'] } # free, slow, jammed
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
