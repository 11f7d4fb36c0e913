# Names the untrained model, describes its inputs and its label, and selects the nodes that serve it.
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata: { name: pumps }
spec:
  source: { storageUri: 'configmap://pumps-model/model.onnx' }
  inputs:
    - columns: [{ name: flow }, { name: pressure }, { name: vibration }, { name: temperature }]
  outputs: [{ column: state, classes: [ok, bearing, cavitation, clog, dry, leak] }]
  serving:
    nodeSelector:
      matchExpressions: [{ key: node-role.kubernetes.io/edge, operator: Exists }]
