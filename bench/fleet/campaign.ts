// Runs one campaign on the fleet and measures the cost of each round.
import { waitFor } from '#e2e/cluster/wait.ts'
import { federatedRounds } from '#operator/resources.ts'
import { between, snapshot } from './figures.ts'
import type { Cost } from './figures.ts'
import type { Laboratory } from './laboratory.ts'
import { campaignObject, CITY } from './objects.ts'
import type { CampaignOptions } from './objects.ts'
import type { Said } from './said.ts'

const LONGEST_ROUND_MS = 600_000

export interface RoundCost {
  readonly round: number
  readonly cost: Cost
  /** Time from the previous round's last accepted update until the first node starts training again. */
  readonly gapSeconds: number | undefined
  readonly accepted: number
}

/** Runs the campaign to completion and returns the cost of each round. */
export async function runCampaign(
  lab: Laboratory,
  options: CampaignOptions,
  onRound: (round: RoundCost) => void = () => undefined,
): Promise<RoundCost[]> {
  const { said } = lab.crowds
  const saidBefore = said.length
  const rounds: RoundCost[] = []
  let before = await snapshot(lab.install, lab.recorder)
  await lab.apply([campaignObject(options)])
  for (let round = 1; round <= options.rounds; round++) {
    await isDone(lab, options.name, round)
    const after = await snapshot(lab.install, lab.recorder)
    const done = {
      round,
      cost: between(before, after),
      ...inRound(said.slice(saidBefore), round),
    }
    rounds.push(done)
    onRound(done)
    before = after
  }
  return rounds
}

/** Measures the cleanup after the last round, until all training pods are deleted. */
export async function costOfEnd({ install, recorder, kubelets }: Laboratory): Promise<Cost> {
  const before = await snapshot(install, recorder)
  await waitFor({ what: 'deletion of all training pods', timeoutMs: LONGEST_ROUND_MS }, () =>
    Promise.resolve(kubelets.pods === 0 ? true : undefined),
  )
  return between(before, await snapshot(install, recorder))
}

function inRound(said: Said[], round: number): Omit<RoundCost, 'round' | 'cost'> {
  const times = (kind: Said['kind'], of: number): number[] =>
    said.filter((one) => one.kind === kind && one.number === of).map(({ atMs }) => atMs)
  const lastUpdate = times('accepted', round - 1).reduce((a, b) => Math.max(a, b), -Infinity)
  const firstTrain = times('train', round).reduce((a, b) => Math.min(a, b), Infinity)
  const gapSeconds = (firstTrain - lastUpdate) / 1000
  return {
    accepted: times('accepted', round).length,
    gapSeconds: Number.isFinite(gapSeconds) ? gapSeconds : undefined,
  }
}

async function isDone({ client }: Laboratory, name: string, round: number): Promise<void> {
  const options = { what: `round ${round} of ${name}`, timeoutMs: LONGEST_ROUND_MS, intervalMs: 100 }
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
