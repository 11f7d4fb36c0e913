# All four districts train the detector on the labels that the control room has sent so far.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: incidents
spec:
  modelRef:
    name: incidents
  dataset: incidents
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
      type: SoftmaxCrossEntropy
    optimizer:
      type: SGD
      learningRate: 0.1
      sgd: { momentum: 0.9 }
    schedule: { type: Cosine }
    classWeights: SquareRoot # lanes are blocked in 0.6 % of the minutes
    epochs: 3
    batchSize: 128
    seed: 1
  evaluation:
    holdoutFraction: 0.1 # the end of the last day
    split: Tail
    metrics: [loss, macroF1]
  until: { metric: macroF1, atLeast: 0.95 } # accuracy would reward never reporting a blockage
  publish: OnCompletion
