// Records what the hub announces, and how it treats the training pods and edge controllers of each release.
import { expect, it } from 'vitest'
import { CAMPAIGN, containerTraining, tierNode } from '#federation/coordinator/testing/plans.ts'
import {
  fixedClipping,
  protectedTraining,
  ROWS_GUARANTEE,
} from '#federation/coordinator/testing/protection.ts'
import { serializeProtection } from '#federation/privacy/settings.ts'
import { type CampaignPlan, RoundState_Phase } from '#federation/wire/generated/tributary.ts'
import { TestParticipant } from '#hub/testing/clients.ts'
import { TestEdgeController } from '#hub/testing/edge-controller.ts'
import { podToken } from '#hub/testing/fakes.ts'
import { Scenario, until } from '#hub/testing/scenario.ts'

const ROWS = { guarantee: { ...ROWS_GUARANTEE, independentRows: true as const } }
const SAMPLED = {
  guarantee: { ...ROWS.guarantee, minRows: undefined, samplingRate: 0.5, split: 'Random' as const },
}
const task = { kind: { $case: 'evaluation', value: { version: 0 } } } as const
const PLANS: Record<string, Partial<CampaignPlan>> = {
  plain: {},
  task: { task },
  trainer: { training: containerTraining() },
  'trainer and task': { training: containerTraining(), task },
  clipping: { training: protectedTraining(fixedClipping(1)) },
  'trainer and clipping': {
    training: containerTraining({}, { transfer: JSON.stringify({ protection: fixedClipping(1) }) }),
  },
  rows: { training: protectedTraining({ guarantee: ROWS_GUARANTEE }) },
  'independent rows': { training: protectedTraining(ROWS) },
  'sampling rate': { training: protectedTraining(SAMPLED) },
}
const PODS = {
  old: { runsTasks: undefined },
  tasks: {},
  trainer: { hasTrainer: true },
  private: { protection: serializeProtection(ROWS) },
}
const CONTROLLERS = {
  old: { supportsTrainers: false, supportsProtection: false },
  unrevised: {},
  previous: { revision: 1, supportsSamplingRate: false },
  current: { revision: 1 },
}

async function describePod(scenario: Scenario, [node, hello]: [string, object]): Promise<string> {
  const pod = new TestParticipant(scenario.clients.participation, podToken(node), CAMPAIGN, hello)
  const readState = async () => (await scenario.campaign()).participants.find((each) => each.node === node)
  const findWork = () => pod.assignments.map(({ kind }) => kind?.$case).find((kind) => kind !== 'idle')
  await until(async () => Boolean(findWork() ?? (await readState())?.failureReason))
  const { failureReason, failureMessage } = (await readState())!
  return `  pod ${node}: ${findWork() ?? `${failureReason}: ${failureMessage}`}\n`
}

async function describeController(scenario: Scenario, [zone, hello]: [string, object]): Promise<string> {
  const controller = new TestEdgeController(scenario, zone, hello)
  const readState = async () => (await scenario.campaign()).tiers.find(({ name }) => name === zone)!
  await until(async () => controller.assignments.length > 0 || (await readState()).problemReason !== '')
  const { problemReason, problemMessage } = await readState()
  return `  controller ${zone}: ${problemReason ? `${problemReason}: ${problemMessage}` : 'gets a plan'}\n`
}

async function describeCampaign(changes: Partial<CampaignPlan>): Promise<string> {
  const scenario = await Scenario.start()
  try {
    await scenario.modelReady()
    const tiers = changes.task ? [] : Object.keys(CONTROLLERS).map((zone) => tierNode(zone, [`in-${zone}`]))
    const nodes = [...Object.keys(PODS), 'absent', ...tiers.flatMap((zone) => zone.nodes)]
    const limits = { minimumUpdates: 1, deadlineSeconds: 60, rounds: 3, population: nodes.length }
    await scenario.applyCampaign({
      ...changes,
      tiers,
      participants: nodes.map((node) => ({ node, pod: `pod-${node}` })),
      round: { round: 1, attempt: 1, participants: nodes, ...limits },
    })
    await scenario.waitForPhase(RoundState_Phase.COLLECTING)
    const lines = await Promise.all([
      ...Object.entries(PODS).map((pod) => describePod(scenario, pod)),
      ...Object.entries(changes.task ? {} : CONTROLLERS).map((each) => describeController(scenario, each)),
    ])
    return lines.join('')
  } finally {
    await scenario.stop()
  }
}

it('gives work only to the programs that can do it', async () => {
  let text = ''
  for (const [name, plan] of Object.entries(PLANS)) text += `${name}\n${await describeCampaign(plan)}`
  await expect(text).toMatchFileSnapshot('testdata/golden/edge.txt')
})

it('announces what the hub supports', async () => {
  const scenario = await Scenario.start()
  const format = (title: string, state: object) =>
    `${title}: ${Object.entries(state)
      .filter(([key]) => /^(supports|revision)/.test(key))
      .map((entry) => entry.join('='))
      .sort()
      .join(' ')}\n`
  try {
    const lines = [
      format('unknown model', await scenario.model()),
      format('unknown campaign', await scenario.campaign()),
      format('model', await scenario.modelReady().then(() => scenario.model())),
      format('campaign', await scenario.applyCampaign()),
    ]
    await expect(lines.join('')).toMatchFileSnapshot('testdata/golden/announcements.txt')
  } finally {
    await scenario.stop()
  }
})
