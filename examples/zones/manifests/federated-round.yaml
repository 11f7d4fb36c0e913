# The digits campaign in zones: each zone's nodes send their updates to the zone's edge controller, which sends
# one aggregated update to the hub. Uses the DeviceProfile and the EdgeModel of ../../digits/manifests.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: digits-in-zones
spec:
  modelRef:
    name: digits
  dataset: digits
  rounds: 20
  participants:
    profiles: [digits]
  completion:
    minUpdates: 3
    deadlineSeconds: 300
  hierarchy:
    type: Zones
    zones:
      # KubeEdge NodeGroups: apps.kubeedge.io/belonging-to. OpenYurt NodePools: apps.openyurt.io/nodepool.
      nodeLabel: topology.kubernetes.io/zone
      minUpdates: 50%
      deadlineSeconds: 200
      controller:
        lostAfterSeconds: 60
        whenLost: Replace
  training:
    loss:
      type: SoftmaxCrossEntropy
    optimizer:
      type: SGD
      learningRate: 0.05
      sgd:
        momentum: 0.9
    epochs: 2
    batchSize: 32
    seed: 1
  transfer:
    download:
      # Nodes download each round's quantized delta instead of all parameters, which reduces traffic to the zone.
      type: Int4
  evaluation:
    holdoutFraction: 0.2
    split: Random
  publish: OnCompletion
