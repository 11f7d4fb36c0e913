# Every node trains on its own intersection. One of them has never seen a yellow light.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: lights
spec:
  modelRef:
    name: lights
  dataset: lights
  rounds: 8
  participants:
    profiles: [lights]
  training:
    loss:
      type: SoftmaxCrossEntropy
    optimizer:
      type: SGD
      learningRate: 0.03
      sgd:
        momentum: 0.9
    gradientClipping: { type: Norm, maximum: 2 }
    augmentation: { horizontalFlip: true, randomCropPixels: 2, brightness: 0.2 }
    epochs: 2
    batchSize: 16
    seed: 1
  evaluation:
    split: Tail # chooses files by a hash of their names, so every campaign holds out the same ones
