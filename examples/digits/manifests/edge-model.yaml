# The network of ../model.onnx. It is loaded from a ConfigMap:
#   kubectl create configmap digits-model --from-file=model.onnx=examples/digits/model.onnx
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: digits
spec:
  source:
    storageUri: configmap://digits-model/model.onnx
    digest: sha256:89170da051471f202ec9cc9241090a33b9753be2522f8e34489dab7415f164b5
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
