# The detector of ../model.onnx. It is loaded from a ConfigMap:
#   kubectl create configmap detection-model --from-file=model.onnx=examples/detection/model.onnx
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: detection
spec:
  source:
    storageUri: configmap://detection-model/model.onnx
    digest: sha256:9acba0fdd0466f1a9cd6bf1910a649c666d9136e6abfa09738bcc0662b28a393
  inputs:
    - image: {} # stretched to the model's 128 x 96 pixels, with values from 0 to 1
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
