// A version's guarantee is signed, and follows the version wherever it goes.
import { randomUUID } from 'node:crypto'
import { afterEach, expect, it } from 'vitest'
import { PrivacySummary } from '#federation/artifact/privacy.ts'
import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import { type Protection, serializeProtection } from '#federation/privacy/settings.ts'
import {
  type ModelState,
  type ModelVersion,
  type PublishRequest,
  RoundState_Phase,
} from '#federation/wire/generated/tributary.ts'
import { call, floats, patch, TestParticipant } from '../testing/clients.ts'
import { operatorToken, podToken } from '../testing/fakes.ts'
import { modelPlan, until } from '../testing/scenario.ts'
import { TestFleet } from './testing/fleet.ts'
import { changeSource, listVersions, TAG } from './testing/sources.ts'

const protection: Protection = {
  clipping: { type: 'Fixed', maximumNorm: 1 },
  guarantee: {
    type: 'Nodes',
    dataset: 'scans',
    epsilon: 8,
    delta: 1e-6,
    maxRounds: 20,
    metric: { name: 'loss', maximum: 1 },
    noiseMultiplier: 4,
  },
}
const UNPROTECTED = [{ model: 'city/traffic', version: 2, reason: 'Trained' }]

let fleet: TestFleet
afterEach(async () => fleet.stop())

/** Runs two rounds and publishes the first, as BestRound may. Returns the version's number. */
async function trainProtected(): Promise<number> {
  const { scenario } = fleet
  const { control, participation } = scenario.clients
  const plan = campaignPlan({ uid: randomUUID(), modelUid: fleet.uid })
  const training = plan.training && { ...plan.training, transfer: JSON.stringify({ protection }) }
  for (const round of [1, 2]) {
    await scenario.applyCampaign({ ...plan, training, round: plan.round && { ...plan.round, round } })
    const run = async (node: string): Promise<void> => {
      const hello = { protection: serializeProtection(protection) }
      const pod = new TestParticipant(participation, podToken(node), plan.uid, hello)
      const update = await scenario.buildUpdate(pod, node, floats(0.5, 0, 0, 0))
      await patch(scenario.endpoint, { ...update, campaign: plan.uid, loss: 0 }, { token: podToken(node) })
      await scenario.evaluate(pod, 1, { loss: 0.5 })
    }
    await Promise.all(['a', 'b'].map(run))
    await until(async () => (await scenario.campaign(plan.uid)).current?.phase === RoundState_Phase.DONE)
  }
  const request = { modelUid: fleet.uid, campaign: plan.uid, round: 1 }
  const publish = control.publishVersion.bind(control)
  return (await call<PublishRequest, ModelVersion>(publish, request, operatorToken)).version
}

function readPrivacy({ versions: [latest] }: ModelState): PrivacySummary | undefined {
  return latest?.privacy === undefined ? undefined : PrivacySummary.parse(JSON.parse(latest.privacy))
}

it('signs the guarantee of all compared rounds, and keeps it through promotion, import and data loss', async () => {
  fleet = await TestFleet.start()
  const [node] = fleet.nodes
  const payload = (JSON.parse(String(node.stored[0]?.envelope)) as { payload: string }).payload
  expect(atob(payload)).not.toContain('privacy')

  await fleet.waitUntilServing(await trainProtected())
  const first = { guarantees: [{ dataset: 'scans', protects: 'Nodes', rounds: 2 }], unprotected: UNPROTECTED }
  expect(node.stored[0]?.manifest).toMatchObject({ version: 3, round: 1, privacy: first })
  const stated = readPrivacy(await fleet.state())
  expect(stated).toMatchObject({ ...first, metricError: expect.closeTo(8) as number })

  const promoted = modelPlan({
    uid: randomUUID(),
    name: 'copy',
    storageUri: 'edgemodel://traffic:3',
    servingNodes: [],
  })
  await expect.poll(async () => readPrivacy(await fleet.scenario.applyModel(promoted))).toEqual(stated)

  await fleet.restore()
  await fleet.applyUntilReady()
  await expect.poll(async () => (await listVersions(fleet))[0]).toBe(3)
  expect(readPrivacy(await fleet.state())).toEqual(stated)

  await changeSource(fleet, TAG, node.stored[0]?.file, { sourceForce: true })
  await fleet.waitUntilServing(4)
  expect(readPrivacy(await fleet.state())).toEqual(stated)

  await fleet.waitUntilServing(await trainProtected())
  const composed = readPrivacy(await fleet.state())
  expect(composed).toMatchObject({ guarantees: [{ rounds: 4 }], unprotected: UNPROTECTED })
  expect(composed?.guarantees[0]?.epsilon).toBeGreaterThan(stated?.guarantees[0]?.epsilon ?? Infinity)
})
