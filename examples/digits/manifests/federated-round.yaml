# Twenty rounds in which every node trains on its own digits; the merged model is served after the last round.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: digits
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
  evaluation:
    holdoutFraction: 0.2
    split: Random
  publish: OnCompletion
