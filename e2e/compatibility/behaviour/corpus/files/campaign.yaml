apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata: { name: small }
spec:
  nodeSelector: { matchLabels: { site: north } }
  datasets:
    - { name: samples, hostPath: /srv/small/samples.csv, labelColumns: [label] }
---
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata: { name: small }
spec:
  source: { storageUri: configmap://small/model.onnx }
  serving:
    nodeSelector: { matchLabels: { site: north } }
---
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata: { name: small }
spec:
  modelRef: { name: small }
  dataset: samples
  rounds: 1
  participants: { profiles: [small] }
  completion: { minUpdates: 1, deadlineSeconds: 300 }
  training:
    loss: { type: SoftmaxCrossEntropy }
