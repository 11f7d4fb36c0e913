# Detects from a road segment's last five minutes whether its lane is blocked now.
apiVersion: tributary.dev/v1alpha1
kind: EdgeModel
metadata:
  name: incidents
spec:
  source:
    storageUri: configmap://city-models/incidents.onnx
    digest: sha256:2ffaf6b48701e9a687a35e1b159056daa9c43ab35ddcc42f38d3dc490d66d830
  inputs:
    - columns:
        - { name: speed }
        - { name: density }
        - { name: entered }
        - { name: left }
        - { name: upstream_speed }
        - { name: upstream_density }
        - { name: downstream_speed }
        - { name: downstream_density }
        - { name: limit }
        - { name: slowdown, scale: { type: Fixed, fixed: { center: 1, width: 3 } } }
      window: { rows: 5, order: ColumnsFirst, maximumGapSeconds: 10 }
  outputs:
    # The control room's next entry labels a sample. A lane without an entry for ten minutes was clear.
    - column: open
      later: { dataset: control-room, withinSeconds: 20, otherwise: '1' }
      below: [0.5]
      classes: [clear, blocked]
  serving:
    nodeSelector:
      matchExpressions:
        - { key: node-role.kubernetes.io/edge, operator: Exists }
