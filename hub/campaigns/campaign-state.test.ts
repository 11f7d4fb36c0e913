import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { CampaignState } from '#federation/wire/generated/tributary.ts'
import { validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import type { AttemptRecord } from '#federation/coordinator/store/records.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { buildCampaignState } from './campaign-state.ts'
import { Round } from '#federation/coordinator/campaign/round.ts'

const NODES = 20_000
const MIB = 1024 * 1024
const base = { digest: `sha256:${'0'.repeat(64)}`, size: 16 }

let directory: string
beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'tributary-report-'))
})
afterEach(async () => rm(directory, { recursive: true, force: true }))

/** Unsorted node names of a length typical for cloud machines. */
const nodes = Array.from({ length: NODES }, (_, i) => {
  return `ip-${String((i * 7_919) % NODES).padStart(5, '0')}.eu-central-1.compute.internal`
})

async function failingCampaign(): Promise<Campaign> {
  const round = {
    round: 1,
    attempt: 1,
    participants: nodes,
    minimumUpdates: 2,
    deadlineSeconds: 60,
    rounds: 3,
    population: 2,
  }
  const participants = nodes.map((node) => ({ node, pod: `pod-${node}` }))
  const campaign = await Campaign.create(
    directory,
    validateCampaignPlan(campaignPlan({ participants, round })),
  )
  const attempt = { ...round, base, state: {}, learningRate: 0.1, openedMs: 0, deadlineMs: 60_000 }
  const running = await Round.create(campaign.roundDirectory(1), attempt)
  campaign.add(running)
  const failure = { attempt: 1, during: 'training', reason: 'DatasetUnreadable' } as const
  for (const participant of nodes) {
    running.failures.set(participant, {
      ...failure,
      participant,
      message: `${participant}: ${'x'.repeat(1_000)}`,
    })
    campaign.presence.update(participant, { lastSeenMs: 1_700_000_000_000 })
  }
  return campaign
}

describe('campaign state when the whole fleet fails', () => {
  it('stays below 3 MiB and includes only the first 50 failure messages', async () => {
    const state = buildCampaignState(await failingCampaign(), undefined, 0)
    expect(CampaignState.encode(state).finish().byteLength).toBeLessThan(3 * MIB)
    expect(state.participants.map(({ node }) => node)).toEqual(nodes)
    expect(state.participants.every(({ failureReason }) => failureReason === 'DatasetUnreadable')).toBe(true)
    const explained = state.participants.filter(({ failureMessage }) => failureMessage !== '')
    expect(explained.map(({ node }) => node).sort()).toEqual(nodes.toSorted().slice(0, 50))
    for (const { failureMessage } of explained) expect(failureMessage).toHaveLength(512)
  })
})

describe('idleRounds', () => {
  it('counts the rounds since a node was last selected', async () => {
    const participants = ['always', 'first', 'second', 'never'].map((node) => ({ node, pod: node }))
    const campaign = await Campaign.create(directory, validateCampaignPlan(campaignPlan({ participants })))
    const idle = () =>
      buildCampaignState(campaign, undefined, 0).participants.map(({ idleRounds }) => idleRounds)
    expect(idle()).toEqual([0, 0, 0, 0])
    const asked = [['always', 'first'], ['always', 'second'], ['always']]
    for (const [index, nodes] of asked.entries()) {
      const attempt = { round: index + 1, attempt: 1, participants: nodes, minimumUpdates: 1, population: 4 }
      const times = { openedMs: 0, deadlineMs: 60_000, learningRate: 0.1 }
      await campaign.open({ ...attempt, ...times, base, state: {} })
    }
    expect(idle()).toEqual([0, 2, 1, 3])
    await campaign.open({
      ...(campaign.current?.attempt as AttemptRecord),
      attempt: 2,
      participants: ['first'],
    })
    expect(idle()).toEqual([0, 0, 1, 3])
  })
})
