# The initial weights of ../model.safetensors. They are loaded from a ConfigMap:
#   kubectl create configmap flower-model --from-file=model.safetensors=examples/flower/model.safetensors
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: flower
spec:
  source:
    storageUri: configmap://flower-model/model.safetensors
    digest: sha256:1e81f024f8916827d795a4784c8e211b1a88ed8a25e1f0b37dc0c382b4cf35db
  serving: # these nodes receive and verify each version, for your own server
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
