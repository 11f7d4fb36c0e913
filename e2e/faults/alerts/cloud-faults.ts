// Faults of the hub and the operator.
import { setTimeout as sleep } from 'node:timers/promises'
import { waitForRollout, waitForRound } from '#e2e/product/campaign-status.ts'
import { emptyHubVolume } from '#e2e/product/data-loss.ts'
import { cloudNode, hubVolume, NAMESPACE } from '#e2e/product/install.ts'
import { killContainer } from '#e2e/product/kill-container.ts'
import { OPERATOR_REPLICAS } from './install.ts'
import type { Observer } from './observer.ts'
import { deleteCampaign, MODEL, startCampaign, TIMEOUT_MS, withKind } from './workload.ts'

const WHY_MODEL = withKind('edgemodel', MODEL)

/** One kill is repaired at once and must not page, so the hub is killed whenever it starts. */
export async function killHub(observer: Observer): Promise<void> {
  const { cluster } = observer
  const fault = 'killed hub'
  const done = new AbortController()
  const kill = async (): Promise<void> => {
    while (!done.signal.aborted) {
      await killContainer(cluster, 'hub', '', 0)
      await sleep(3000)
    }
  }
  const observe = async (): Promise<void> => {
    await observer.expectAlert({ fault, alert: 'TributaryHubDown', cause: 'CrashLoopBackOff' })
    await observer.expectWhy(fault, WHY_MODEL, 'CrashLoopBackOff')
    done.abort()
  }
  await Promise.all([kill(), observe()])
  await observer.expectResolved(fault, 'TributaryHubDown')
  await waitForRollout(cluster, MODEL, TIMEOUT_MS)
}

export async function fillDisk(observer: Observer): Promise<void> {
  const { cluster } = observer
  const fault = 'full disk'
  const file = `${await hubVolume(cluster)}/filler`
  await cluster.execOnNode(cloudNode(cluster), [
    'sh',
    '-c',
    'head -c 256M /dev/zero > "$1"; true',
    'fill',
    file,
  ])
  await observer.expectAlert({ fault, alert: 'TributaryHubDiskLow', cause: 'only 0B are free' })
  await observer.expectWhy(fault, WHY_MODEL, 'VolumeAlmostFull')
  await cluster.execOnNode(cloudNode(cluster), ['rm', file])
  await observer.expectResolved(fault, 'TributaryHubDiskLow')
}

export async function emptyVolume(observer: Observer): Promise<void> {
  const { cluster } = observer
  const fault = 'emptied volume'
  const campaign = await startCampaign(cluster, 'lost', { rounds: 1000 })
  await waitForRound(cluster, campaign, {
    what: 'a completed round',
    timeoutMs: TIMEOUT_MS,
    when: ({ history = [] }) => history.length > 0,
  })
  await emptyHubVolume(cluster)
  await observer.expectAlert({ fault, alert: 'TributaryHubDataLost', cause: '1 campaign(s) have failed' })
  await observer.expectWhy(fault, withKind('federatedround', campaign), 'HubDataLost')
  await observer.expectResolved(fault, 'TributaryHubDataLost')
  await deleteCampaign(cluster, campaign)
}

export async function stopOperator(observer: Observer): Promise<void> {
  const fault = 'stopped operator'
  const scale = (replicas: number) =>
    observer.cluster.kubectl([
      'scale',
      'deployment/tributary-operator',
      `--namespace=${NAMESPACE}`,
      `--replicas=${replicas}`,
    ])
  await scale(0)
  await observer.expectAlert({ fault, alert: 'TributaryNoOperatorLeads', cause: 'no replica answers' })
  await observer.expectWhy(fault, WHY_MODEL, 'OperatorDown')
  await scale(OPERATOR_REPLICAS)
  await observer.expectResolved(fault, 'TributaryNoOperatorLeads')
}
