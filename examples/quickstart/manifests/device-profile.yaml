# Selects the edge nodes, and names the file that the chart's exampleData.enabled writes on each of them.
apiVersion: tributary.dev/v1alpha1
kind: DeviceProfile
metadata: { name: pumps }
spec:
  nodeSelector:
    matchExpressions: [{ key: node-role.kubernetes.io/edge, operator: Exists }]
  datasets: [{ name: pumps, hostPath: /var/lib/tributary-example/pumps.csv }]
