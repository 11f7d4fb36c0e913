# Every node trains on its own machine. The held-out scores of all nodes then set the anomaly threshold.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: machines
spec:
  modelRef:
    name: machines
  dataset: machines
  rounds: 30
  participants:
    profiles: [machines]
  training:
    loss:
      type: MeanSquaredError
    optimizer:
      type: SGD
      learningRate: 0.05
      sgd:
        momentum: 0.9
    batchSize: 64
    seed: 1
  evaluation:
    holdoutFraction: 0.25
