# The classifier of ../model.onnx. It is loaded from a ConfigMap:
#   kubectl create configmap sirens-model --from-file=model.onnx=examples/sirens/model.onnx
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: sirens
spec:
  source:
    storageUri: configmap://sirens-model/model.onnx
    digest: sha256:f0dd5dc8211931e14901c2436f8b1c0078b238609010fc9fe8d230e991f74408
  inputs:
    - audio: { sampleRate: 8000, seconds: 1 }
  outputs:
    - classes: [street, wail, yelp, two-tone]
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
