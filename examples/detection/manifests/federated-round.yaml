# Every node trains on its own street, with ../trainer.py. One of them has never seen a pedestrian.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: detection
spec:
  modelRef:
    name: detection
  dataset: detection
  rounds: 20
  until: { metric: mAP50, atLeast: 0.95 }
  participants:
    profiles: [detection]
  trainer:
    type: Container
    container:
      image: registry.example/detection-trainer:1 # built from ../Containerfile
      command: [python, trainer.py]
      metrics:
        - { name: loss }
        - { name: mAP50, better: Higher }
  training:
    optimizer:
      type: Adam
      learningRate: 0.005
    epochs: 2
    batchSize: 8
    seed: 1
