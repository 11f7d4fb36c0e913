// Runs one campaign on the fleet and measures the cost of each round.
import { waitFor } from '#e2e/cluster/wait.ts'
import { federatedRounds } from '#operator/runtime/custom-resources.ts'
import { diffSnapshots, takeSnapshot } from './cost.ts'
import type { Cost } from './cost.ts'
import type { Testbed } from './testbed.ts'
import { campaignObject, CITY } from './objects.ts'
import type { CampaignOptions } from './objects.ts'
import type { NodeEvent } from './simulated/node-event.ts'

const ROUND_TIMEOUT_MS = 600_000

export interface RoundCost {
  readonly round: number
  readonly cost: Cost
  /** Time between accepting the previous round's last update and the first node resuming training. */
  readonly gapSeconds: number | undefined
  readonly accepted: number
}

export async function runCampaign(
  lab: Testbed,
  options: CampaignOptions,
  onRound: (round: RoundCost) => void = () => undefined,
): Promise<RoundCost[]> {
  const { events } = lab.crowds
  const firstEvent = events.length
  const rounds: RoundCost[] = []
  let before = await takeSnapshot(lab.install, lab.recorder)
  await lab.apply([campaignObject(options)])
  for (let round = 1; round <= options.rounds; round++) {
    await waitForRound(lab, options.name, round)
    const after = await takeSnapshot(lab.install, lab.recorder)
    const done = {
      round,
      cost: diffSnapshots(before, after),
      ...summarizeRound(events.slice(firstEvent), round),
    }
    rounds.push(done)
    onRound(done)
    before = after
  }
  return rounds
}

/** Measures the cleanup after the last round, until all training pods are deleted. */
export async function measureCleanup({ install, recorder, kubelets }: Testbed): Promise<Cost> {
  const before = await takeSnapshot(install, recorder)
  await waitFor({ what: 'deletion of all training pods', timeoutMs: ROUND_TIMEOUT_MS }, () =>
    Promise.resolve(kubelets.podCount === 0 ? true : undefined),
  )
  return diffSnapshots(before, await takeSnapshot(install, recorder))
}

function summarizeRound(events: NodeEvent[], round: number): Omit<RoundCost, 'round' | 'cost'> {
  const times = (kind: NodeEvent['kind'], of: number): number[] =>
    events.filter((event) => event.kind === kind && event.number === of).map(({ atMs }) => atMs)
  const lastUpdate = times('accepted', round - 1).reduce((a, b) => Math.max(a, b), -Infinity)
  const firstTrain = times('train', round).reduce((a, b) => Math.min(a, b), Infinity)
  const gapSeconds = (firstTrain - lastUpdate) / 1000
  return {
    accepted: times('accepted', round).length,
    gapSeconds: Number.isFinite(gapSeconds) ? gapSeconds : undefined,
  }
}

async function waitForRound({ client }: Testbed, name: string, round: number): Promise<void> {
  const options = { what: `round ${round} of ${name}`, timeoutMs: ROUND_TIMEOUT_MS, intervalMs: 100 }
  const outcome = await waitFor(options, async () => {
    const status = (await client.get(federatedRounds, { namespace: CITY, name }))?.status
    if ((status?.history?.[0]?.round ?? 0) >= round) return 'done'
    if (status?.phase === 'Failed') return JSON.stringify(status.conditions)
    throw new Error(
      `${status?.phase} ${status?.updatesProgress}; ${JSON.stringify(status?.participants?.[0])}`,
    )
  })
  if (outcome !== 'done') throw new Error(`${name} failed before round ${round} ended: ${outcome}`)
}
