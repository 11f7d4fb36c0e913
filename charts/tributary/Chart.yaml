# Generated from charts/ by `make generate`. Do not edit.
apiVersion: v2
name: tributary
description: Federated learning as a Kubernetes resource
type: application
version: 0.7.0
appVersion: 0.7.0
kubeVersion: ">=1.30.0-0"
keywords:
  - federated-learning
  - edge
  - onnx
  - operator
