# Ten rounds in which every node trains on its own data. The agents serve the merged model after the last round.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata: { name: pumps }
spec:
  modelRef: { name: pumps }
  dataset: pumps
  rounds: 10
  participants: { profiles: [pumps] }
  completion: { offlineSeconds: 60 } # a round stops waiting for a node that has been offline this long
  training:
    loss: { type: SoftmaxCrossEntropy }
    optimizer: { type: SGD, learningRate: 0.1 }
