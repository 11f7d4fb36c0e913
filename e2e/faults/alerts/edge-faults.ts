// Faults of nodes, data sets, versions and agents.
import { waitForCompletion, waitForRollout } from '#e2e/product/campaign-status.ts'
import { NAMESPACE } from '#e2e/product/install.ts'
import { withRequestLoad } from '#e2e/product/request-load.ts'
import { patchSpec } from '../restores/scenario.ts'
import { stopOperator } from './cloud-faults.ts'
import type { Observer } from './observer.ts'
import { deleteCampaign, MODEL, startCampaign, TIMEOUT_MS, withKind } from './workload.ts'

export const EDGE_NODES = ['edge-1', 'edge-2'] as const
const [, NODE] = EDGE_NODES
const DATA_SET = '/srv/tributary/digits/samples.csv'

export async function damageDataSet(observer: Observer): Promise<void> {
  const { cluster } = observer
  const fault = 'unreadable data set'
  const damage = 'cp "$1" "$1.good"; sed -i "2s/^[^,]*/oops/" "$1"'
  await cluster.execOnNode(NODE, ['sh', '-ec', damage, 'damage', DATA_SET])
  const campaign = await startCampaign(cluster, 'unreadable', {}, { maxAttempts: 4 })
  const cause = 'DatasetUnreadable on 1 node'
  await observer.expectAlert({ fault, alert: 'TributaryRoundsShort', cause })
  await observer.expectAlert({ fault, alert: 'TributaryCampaignFailed', cause })
  await observer.expectWhy(fault, withKind('federatedround', campaign), 'DatasetUnreadable')
  await cluster.execOnNode(NODE, ['mv', `${DATA_SET}.good`, DATA_SET])
  await observer.expectResolved(fault, 'TributaryRoundsShort')
  await observer.expectResolved(fault, 'TributaryCampaignFailed')
}

export async function cutNode(observer: Observer): Promise<void> {
  const { cluster } = observer
  const fault = 'cut node'
  await cluster.disconnectNode(NODE)
  const lost = ['wait', `node/${NODE}`, '--for=condition=Ready=Unknown', '--timeout=240s']
  await cluster.kubectl(lost, { timeoutMs: TIMEOUT_MS })
  const spec = { evaluation: { split: 'Random', deadlineSeconds: 10 } }
  const campaign = await startCampaign(cluster, 'cut', spec, { deadlineSeconds: 10, maxAttempts: 10 })
  await observer.expectAlert({ fault, alert: 'TributaryCampaignStuck', cause: 'NodeUnreachable on 1 node' })
  await observer.expectWhy(fault, withKind('federatedround', campaign), 'NodeUnreachable')
  await cluster.reconnectNode(NODE)
  await observer.expectResolved(fault, 'TributaryCampaignStuck')
  await deleteCampaign(cluster, campaign)
  await waitForRollout(cluster, MODEL, TIMEOUT_MS)
}

export async function failGate(observer: Observer): Promise<void> {
  const { cluster } = observer
  const fault = 'slow version'
  const steps = [
    { nodes: 1, minReadySeconds: 3600 },
    { nodes: '100%', minReadySeconds: 0 },
  ]
  await patchSpec(cluster, MODEL, {
    rollout: { steps, gates: [{ metric: 'latencyP95Seconds', atMost: 0.000001 }] },
  })
  await waitForCompletion(
    cluster,
    await startCampaign(cluster, 'slow', { publish: 'OnCompletion' }),
    TIMEOUT_MS,
  )
  await withRequestLoad(cluster, [MODEL], () =>
    observer.expectAlert({ fault, alert: 'TributaryRolledBack', cause: 'GateFailed (latencyP95Seconds)' }),
  )
  await observer.expectWhy(fault, withKind('edgemodel', MODEL), 'latencyP95Seconds')
  await observer.expectResolved(fault, 'TributaryRolledBack')
}

/** The operator stops meanwhile. That must neither resolve nor restart the agents' alert. */
export async function breakAgentsAndStopOperator(observer: Observer): Promise<void> {
  const { cluster } = observer
  const fault = 'missing agent image'
  const alert = 'TributaryRolloutStuck'
  const daemonSet = ['daemonset/tributary-agent', `--namespace=${NAMESPACE}`]
  const containers = [{ name: 'agent', image: 'tributary/missing', imagePullPolicy: 'Never' }]
  await cluster.kubectl([
    'patch',
    ...daemonSet,
    `--patch=${JSON.stringify({ spec: { template: { spec: { containers } } } })}`,
  ])
  await observer.expectAlert({ fault, alert, cause: 'ErrImageNeverPull on 1 node' })
  await observer.expectWhy(fault, withKind('edgemodel', MODEL), 'ErrImageNeverPull')
  const [before] = await observer.findFiring(alert)
  await stopOperator(observer)
  const [after] = await observer.findFiring(alert)
  observer.expectNone(
    'alerts that restart while no operator leads',
    'alerts',
    after && after.activeAt === before?.activeAt ? [] : [alert],
  )
  await cluster.kubectl(['rollout', 'undo', ...daemonSet])
  await observer.expectResolved(fault, alert)
}
