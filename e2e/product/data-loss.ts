// Simulates the accidental loss of the hub's volume or of Kubernetes objects. Tributary is not notified.
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { cloudNode, hubVolume, listObjects, NAMESPACE } from './install.ts'

const WORKLOADS = { hub: 'statefulset/tributary-hub', operator: 'deployment/tributary-operator' }

export async function emptyHubVolume(cluster: Cluster): Promise<void> {
  const volume = await hubVolume(cluster)
  await whileStopped(cluster, 'hub', async () => {
    await cluster.execOnNode(cloudNode(cluster), ['find', volume, '-mindepth', '1', '-delete'])
  })
}

/** Deletes all Tributary objects in the namespace while the operator is stopped, so that no deletion is recorded. */
export async function loseObjects(cluster: Cluster, namespace: string): Promise<void> {
  const scope = `--namespace=${namespace}`
  await whileStopped(cluster, 'operator', async () => {
    const names = (await cluster.kubectl(['get', 'tributary', scope, '--output=name'])).trim().split('\n')
    await cluster.kubectl([
      'patch',
      ...names,
      scope,
      '--type=merge',
      '--patch={"metadata":{"finalizers":null}}',
    ])
    // The garbage collector may be first to delete a model's records.
    await cluster.kubectl(['delete', ...names, scope, '--ignore-not-found'])
  })
}

async function whileStopped(
  cluster: Cluster,
  component: keyof typeof WORKLOADS,
  work: () => Promise<void>,
): Promise<void> {
  const scope = `--namespace=${NAMESPACE}`
  const workload = [WORKLOADS[component], scope]
  await cluster.kubectl(['scale', ...workload, '--replicas=0'])
  try {
    await waitFor({ what: `the ${component} to stop`, timeoutMs: 120_000, intervalMs: 500 }, async () => {
      const pods = await listObjects(
        cluster,
        'pods',
        scope,
        `--selector=app.kubernetes.io/component=${component}`,
      )
      return pods.length === 0 ? true : undefined
    })
    await work()
  } finally {
    await cluster.kubectl(['scale', ...workload, '--replicas=1'])
    await cluster.kubectl(['rollout', 'status', ...workload, '--timeout=180s'], { timeoutMs: 200_000 })
  }
}
