# All four districts train the forecast. Each zone's edge controller sends the hub one update for its two nodes.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: congestion
spec:
  modelRef:
    name: congestion
  dataset: congestion
  rounds: 6
  participants:
    profiles: [city]
    selection: { type: Random } # leaves out a node whose link cannot make the deadline
  completion:
    minUpdates: 3
    deadlineSeconds: 90
    offlineSeconds: 60 # with its quorum, a round stops waiting for a node that has been offline this long
  hierarchy:
    type: Zones
    zones:
      nodeLabel: topology.kubernetes.io/zone
      minUpdates: 50%
      deadlineSeconds: 60
  training:
    loss:
      type: MeanSquaredError # a route's time is a sum, so it needs the mean slowdown
    optimizer:
      type: SGD
      learningRate: 0.003
      sgd: { momentum: 0.9 }
    schedule: { type: Cosine }
    epochs: 1
    batchSize: 128
    seed: 1
  evaluation:
    holdoutFraction: 0.1 # the end of the last day
    split: Tail
    metrics: [loss, rootMeanSquaredError]
  publish: OnCompletion
