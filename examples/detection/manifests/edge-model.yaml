# The detector of ../model.onnx. It is loaded from a ConfigMap:
#   kubectl create configmap detection-model --from-file=model.onnx=examples/detection/model.onnx
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: detection
spec:
  source:
    storageUri: configmap://detection-model/model.onnx
    digest: sha256:b5930bb6bec1914655ddfc9d704092bc1c0621d705c2c13e32df024d16f9879c
  inputs:
    - image: {} # stretched to the model's 128 x 96 pixels, with values from 0 to 1
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
