# Ten rounds in which every node trains on its own district; the merged model is served after the last round.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: traffic
spec:
  modelRef:
    name: traffic-forecast
  dataset: traffic
  rounds: 10
  participants:
    profiles: [traffic]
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
    schedule: { type: Cosine } # at a constant rate, accuracy jumps from round to round
    classWeights: SquareRoot # jams are rare
    epochs: 3
    batchSize: 64
    seed: 1
  evaluation:
    holdoutFraction: 0.25 # the last quarter of the three days
    split: Tail
  publish: OnCompletion
