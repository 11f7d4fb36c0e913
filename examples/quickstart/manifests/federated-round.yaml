# Ten rounds in which every node trains on its own data. The agents serve the merged model after the last round.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata: { name: pumps }
spec:
  modelRef: { name: pumps }
  dataset: pumps
  rounds: 10
  participants: { profiles: [pumps] }
  training:
    optimizer: { type: SGD, learningRate: 0.1 }
