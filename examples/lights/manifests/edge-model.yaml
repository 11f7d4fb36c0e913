# The classifier of ../model.onnx. It is loaded from a ConfigMap:
#   kubectl create configmap lights-model --from-file=model.onnx=examples/lights/model.onnx
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: lights
spec:
  source:
    storageUri: configmap://lights-model/model.onnx
    digest: sha256:6d218b86dc10b88d6d1d08ae0e1a1ad04533b969640233ce9d6ccf821c1d7438
  inputs:
    - image: { mean: [0.5], std: [0.25] } # stretched to the model's 32 x 32 pixels
  outputs:
    - classes: [red, yellow, green]
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
