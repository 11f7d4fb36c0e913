// Stands in for the Deployment controller and the kubelet on an API server without them.
import type { Kubectl } from '#crds/testing/cluster.ts'

export async function addReadyOperatorPod(
  kubectl: Kubectl,
  { namespace, name }: { namespace: string; name: string },
): Promise<void> {
  const labels = { 'app.kubernetes.io/name': 'tributary', 'app.kubernetes.io/component': 'operator' }
  const spec = { containers: [{ name: 'operator', image: 'operator' }] }
  await kubectl(['create', '--filename=-'], {
    apiVersion: 'v1',
    kind: 'Pod',
    metadata: { namespace, name, labels },
    spec,
  })
  const patch = JSON.stringify({ status: { conditions: [{ type: 'Ready', status: 'True' }] } })
  await kubectl([
    'patch',
    `pod/${name}`,
    `--namespace=${namespace}`,
    '--subresource=status',
    `--patch=${patch}`,
  ])
}
