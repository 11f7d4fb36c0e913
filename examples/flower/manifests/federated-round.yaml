# Takes the place of Flower's ServerApp: five rounds of FedAvg. Each node runs the ClientApp of ../client_app.py.
apiVersion: tributary.dev/v1alpha1
kind: FederatedRound
metadata:
  name: flower
spec:
  modelRef:
    name: flower
  dataset: flower
  rounds: 5
  participants:
    profiles: [flower]
  trainer:
    type: Container
    container:
      image: registry.example/flower-trainer:1 # built from ../Containerfile; a local run does not use it
      command: [python, -m, tributary_fl.flower, 'client_app:app']
      config: { local-epochs: '2' } # overrides the defaults in ../pyproject.toml
      metrics: # no others leave a node
        - { name: train_loss, reportAs: loss }
        - { name: eval_loss, reportAs: loss }
        - { name: eval_acc, reportAs: accuracy }
