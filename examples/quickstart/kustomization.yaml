# `kubectl apply -k` on this directory applies the three manifests, and puts the untrained model into a ConfigMap.
resources:
  - manifests/device-profile.yaml
  - manifests/edge-model.yaml
  - manifests/federated-round.yaml
configMapGenerator:
  - name: pumps-model
    files: [model.onnx]
    options: { disableNameSuffixHash: true }
