# `kubectl apply -k` on this directory applies the listed manifests, and puts the model into a ConfigMap.
resources:
  - manifests/device-profile.yaml
  - manifests/edge-model.yaml
  - manifests/federated-round.yaml
configMapGenerator:
  - name: traffic-model
    files: [model.onnx]
    options: { disableNameSuffixHash: true }
