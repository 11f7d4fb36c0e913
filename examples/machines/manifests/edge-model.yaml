# The autoencoder of ../model.onnx. It is loaded from a ConfigMap:
#   kubectl create configmap machines-model --from-file=model.onnx=examples/machines/model.onnx
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: machines
spec:
  source:
    storageUri: configmap://machines-model/model.onnx
    digest: sha256:9c33ee61e22d1aa03e1f4e62b1d612cbe8b5d658fc8e55c8cabeeba4ff613b98
  inputs:
    - columns:
        - { name: speed, scale: { type: Standard } }
        - { name: current, scale: { type: Standard } }
        - { name: radial, scale: { type: Standard } }
        - { name: axial, scale: { type: Standard } }
        - { name: kurtosis, scale: { type: Standard } }
        - { name: temperature, scale: { type: Standard } }
      window: { rows: 8, order: RowsFirst }
  outputs:
    - { reconstruct: true, anomalyQuantile: 0.99 } # 1 % of healthy windows count as anomalies
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
