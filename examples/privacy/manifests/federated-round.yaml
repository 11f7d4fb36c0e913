# Each node trains with DP-SGD, which protects every single digit, and masks its update, so the hub sees only the sum.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: privacy
spec:
  modelRef:
    name: privacy
  dataset: privacy
  rounds: 10
  participants:
    profiles: [privacy]
  completion:
    minUpdates: 3
    deadlineSeconds: 300
  training:
    loss:
      type: SoftmaxCrossEntropy
    optimizer:
      type: SGD
      learningRate: 0.5
    epochs: 1
    batchSize: 32
    seed: 1
  evaluation:
    holdoutFraction: 0.2
    split: Random
  privacy:
    guarantee:
      type: Rows
      epsilon: 4
      delta: 0.00001
      maxRounds: 10
      rows:
        # Each step uses this share of a node's training samples, which is about one batch.
        samplingRate: 0.04
    secureAggregation:
      minMembers: 3
      # The update of a large node is larger. `tributary check` says which range it needs.
      maxChange: 20
  publish: OnCompletion
