# Every node trains on its own street. Three of them have never heard one kind of siren.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: sirens
spec:
  modelRef:
    name: sirens
  dataset: sirens
  rounds: 15
  participants:
    profiles: [sirens]
  training:
    loss:
      type: SoftmaxCrossEntropy
    optimizer:
      type: SGD
      learningRate: 0.03
      sgd:
        momentum: 0.9
    gradientClipping: { type: Norm, maximum: 2 }
    epochs: 2
    batchSize: 16
    seed: 1
  evaluation:
    holdoutFraction: 0.25
    split: Tail # chooses files by a hash of their names, so every campaign holds out the same ones
