# The campaign of the traffic example, run on the raw log.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: counts
spec:
  modelRef:
    name: counts
  dataset: counts
  rounds: 10
  participants:
    profiles: [counts]
  completion:
    minUpdates: 3
    deadlineSeconds: 300
  training:
    loss:
      type: SoftmaxCrossEntropy
    optimizer:
      type: SGD
      learningRate: 0.03
      sgd:
        momentum: 0.9
    epochs: 3
    batchSize: 64
    seed: 1
  evaluation:
    holdoutFraction: 0.25 # the last quarter of the three days
    split: Tail
  publish: OnCompletion
