// Tests an edge controller that is connected to the hub but unusable for its zone: its clock is a year ahead, so it
// rejects every token. The pods' clocks are sped up while they wait for the controller.
import { afterEach, beforeEach, expect, it } from 'vitest'

import { RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { TestParticipant } from '#hub/testing/clients.ts'
import { podToken } from '#hub/testing/fakes.ts'

import { expectClose, flatModel, SETTINGS } from './testing/flat-model.ts'
import { CAMPAIGN, NODES } from './testing/local-campaign.ts'
import { type Zone, Zones } from './testing/zones.ts'

const [A, B, C] = NODES
const YEAR_MS = 365 * 86_400_000

let zones: Zones
let east: Zone
let aheadMs: number

beforeEach(async () => {
  aheadMs = 0
  zones = await Zones.begin(SETTINGS, { clock: { now: () => Date.now() + aheadMs } })
})
afterEach(async () => {
  await zones.end()
})

interface Quorum {
  readonly zone: number
  readonly round: number
}

async function beginRound(quorum: Quorum = { zone: 2, round: NODES.length }): Promise<void> {
  const { campaign } = zones
  east = zones.zone('east', [A, B], { minimumUpdates: quorum.zone })
  zones.planWith(east)
  const planned = campaign.buildPlan(1)
  await campaign.apply({ ...planned, round: undefined })
  await east.start()
  // Skip the grace period after a controller connects. During that period, the hub sends pods back to the controller.
  aheadMs = 30_000
  await campaign.apply({ ...planned, round: { ...planned.round!, minimumUpdates: quorum.round } })
}

const tier = async () => (await zones.campaign.state()).tiers[0]

async function expectFlatModel(): Promise<void> {
  await zones.waitForRound()
  expectClose(await zones.model(), await flatModel())
}

it('trains nodes directly through the hub when their controller is unreachable', async () => {
  await beginRound()
  east.clockAheadMs = YEAR_MS
  zones.campaign.clock.accelerate()
  await zones.startPods(A, B, C)
  await expectFlatModel()
  expect(await tier()).toMatchObject({ connected: true, problemReason: 'Unreachable' })
  expect((await tier())?.problemMessage).toMatch(new RegExp(`fell back to the hub: ${A}, ${B}$`))
})

it('merges an update only once if the node resends it to the hub after the controller accepted it', async () => {
  await beginRound()
  const { campaign } = zones
  const pod = new AbortController()
  const first = campaign.startPod(A, pod.signal, campaign.endpoint(await zones.podToken(A)))
  await expect.poll(async () => (await tier())?.received).toBe(1)
  pod.abort(new Error('the pod is stopped'))
  await first.catch(() => undefined)
  east.clockAheadMs = YEAR_MS
  zones.campaign.clock.accelerate()
  await zones.startPods(A, B, C)
  await expectFlatModel()
})

it('does not wait for a node that reports a training failure directly to the hub', async () => {
  await beginRound({ zone: 1, round: 2 })
  const left = { tier: 'east', epoch: 1 }
  const silent = new TestParticipant(zones.campaign.clients.participation, podToken(A), CAMPAIGN, { left })
  const { round } = await silent.waitFor('train')
  await zones.startPods(B, C)
  await expect.poll(async () => (await tier())?.received).toBe(1)
  const failure = { round, reason: 'DatasetUnreadable', message: 'no such file' }
  silent.send({ kind: { $case: 'failure', value: failure } })
  const merged = async () => {
    const { current } = await zones.campaign.state()
    return [current?.received, current?.phase]
  }
  await expect.poll(merged).toEqual([2, RoundState_Phase.EVALUATING])
})
