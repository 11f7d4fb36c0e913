// Tests Evaluation and Statistics campaigns against a real hub with scripted training pods.
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import type { CompileSettings } from '#federation/coordinator/compiler.ts'
import { CAMPAIGN, campaignPlan, tierNode } from '#federation/coordinator/testing/plans.ts'
import { encodeCounts } from '#federation/statistics/response.ts'
import {
  RoundState_Phase,
  type CampaignPlan,
  type EvaluationResult,
} from '#federation/wire/generated/tributary.ts'
import { call, floats, patch, TestParticipant } from '#hub/testing/clients.ts'
import { operatorToken, podToken, tinyCompiler } from '#hub/testing/fakes.ts'
import { Scenario, until } from '#hub/testing/scenario.ts'

const { training, round } = campaignPlan()
const request = JSON.stringify({ columns: [{ name: 'load' }] })
const STATISTICS: Partial<CampaignPlan> = {
  modelUid: '',
  training: undefined,
  task: { kind: { $case: 'statistics', value: { request } } },
  participants: ['a', 'b'].map((node) => ({ node, pod: `pod-${node}`, zone: `zone-${node}` })),
}

function evaluationPlan(version: number): Partial<CampaignPlan> {
  return {
    task: { kind: { $case: 'evaluation', value: { version } } },
    training: {
      ...training!,
      training: '{"batchSize":4}',
      local: { ...training!.local!, holdoutFraction: 1 },
    },
  }
}

let scenario: Scenario
let compiled: CompileSettings[]

beforeEach(async () => {
  compiled = []
  const compile = async (model: string, settings: CompileSettings) => {
    compiled.push(settings)
    return tinyCompiler.compile(model, { configuration: training!.training })
  }
  scenario = await Scenario.start({ compiler: { ...tinyCompiler, compile } })
})
afterEach(async () => scenario.stop())

async function sendCounts(
  node: string,
  count: number,
  mean: number,
  changes: Partial<EvaluationResult> = {},
) {
  const pod = scenario.participant(node)
  await pod.waitFor('statistics')
  const column = { count, missing: 0, summed: count, mean, squares: 0, cells: [] }
  const statistics = encodeCounts({ rows: count, groups: [[column]] })
  const value = { round: 1, parametersDigest: '', samples: count, metrics: {}, statistics, ...changes }
  pod.send({ kind: { $case: 'evaluation', value } })
  return pod
}

describe('a Statistics task', () => {
  it('needs no model, and keeps responses across restarts and attempts', async () => {
    await scenario.applyCampaign(STATISTICS)
    await (await sendCounts('a', 30, 1)).waitForIdle('ResponseAccepted')
    await scenario.restart()
    await sendCounts('b', 10, 5, { statistics: undefined })
    const short = await scenario.waitForPhase(RoundState_Phase.SHORT)
    expect(short).toMatchObject({
      current: { received: 1, wanted: 2, reason: 'QuorumOutOfReach' },
      participants: [{ updateAccepted: true }, { failureReason: 'EvaluationRefused' }],
    })
    expect(short.statistics).toBeUndefined()
    await scenario.applyCampaign({ ...STATISTICS, round: { ...round!, attempt: 2 } })
    await sendCounts('b', 10, 5)
    await scenario.waitForPhase(RoundState_Phase.DONE)
    await scenario.restart()
    const { statistics, current } = await scenario.campaign()
    expect(current).toMatchObject({ received: 2, samples: 40, noMetrics: undefined })
    expect(JSON.parse(statistics!)).toMatchObject({
      columns: [{ count: 40, mean: 2 }],
      zones: [{ zone: 'zone-a' }, { zone: 'zone-b' }],
    })
  })

  it('reports a pod of an older release and finishes without it', async () => {
    await scenario.applyCampaign({ ...STATISTICS, round: { ...round!, minimumUpdates: 1 } })
    const old = new TestParticipant(scenario.clients.participation, podToken('b'), CAMPAIGN, {
      softwareVersion: '0.5.0',
    })
    await sendCounts('a', 30, 1)
    const { participants } = await scenario.waitForPhase(RoundState_Phase.DONE)
    expect(participants[1]?.failureReason).toBe('ReleaseTooOld')
    expect(old.assignments.map(({ kind }) => kind?.$case)).not.toContain('statistics')
  })

  it.each<{ name: string; change: Partial<CampaignPlan>; says: string }>([
    { name: 'edge controllers', change: { tiers: [tierNode('east', ['a'])] }, says: 'tiers: must be empty' },
    { name: 'a second round', change: { round: { ...round!, round: 2 } }, says: 'a task has one round' },
    { name: 'a model', change: { modelUid: 'e0' }, says: 'modelUid: must be set for an Evaluation' },
    { name: 'no kind', change: { task: { kind: undefined } }, says: 'task.kind' },
    {
      name: 'no columns',
      change: { task: { kind: { $case: 'statistics', value: { request: '{}' } } } },
      says: 'request.columns',
    },
  ])('rejects a plan with $name', async ({ change, says }) => {
    await expect(scenario.applyCampaign({ ...STATISTICS, ...change })).rejects.toThrow(says)
  })
})

describe('an Evaluation task', () => {
  it.each([
    { wanted: 0, version: 2, parameters: floats(2, 2, 2, 2) },
    { wanted: 1, version: 1, parameters: floats(0, 0, 0, 0) },
  ])(
    'evaluates version $version on all data when the plan names $wanted',
    async ({ wanted, ...expected }) => {
      await scenario.modelReady()
      await scenario.publishNext()
      const { control } = scenario.clients
      await call(control.deleteCampaign.bind(control), { uid: CAMPAIGN }, operatorToken)
      await scenario.applyCampaign(evaluationPlan(wanted))
      const a = scenario.participant('a')
      const b = scenario.participant('b')
      const assignment = await a.waitFor('evaluate')
      const blob = await scenario.blob(assignment.parameters!.digest, podToken('a'))
      expect([assignment.training?.holdoutFraction, blob.body]).toEqual([1, Buffer.from(expected.parameters)])
      expect(compiled.at(-1)).toEqual({
        type: 'Evaluation',
        configuration: '{"batchSize":4}',
        evaluationOnly: true,
      })
      await scenario.evaluate(a, 30, { loss: 1 })
      await scenario.evaluate(b, 10, { loss: 5 })
      expect(await scenario.waitForPhase(RoundState_Phase.DONE)).toMatchObject({
        baseVersion: expected.version,
        current: { received: 2, samples: 40, metrics: { loss: 2 } },
      })
    },
  )

  it('accepts no update and publishes nothing', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign({
      ...evaluationPlan(0),
      round: { ...round!, participants: ['a'], minimumUpdates: 1 },
    })
    const pod = scenario.participant('a')
    const parameters = (await pod.waitFor('evaluate')).parameters!.digest
    const update = {
      campaign: CAMPAIGN,
      round: 1,
      participant: 'a',
      samples: 1,
      steps: 1,
      loss: 1,
      parameters,
    }
    const response = await patch(
      scenario.endpoint,
      { ...update, bytes: floats(1, 1, 1, 1) },
      { token: podToken('a') },
    )
    expect(response.body.toString()).toContain('does not train a model')
    await scenario.evaluate(pod, 30, { loss: 1 })
    await scenario.waitForPhase(RoundState_Phase.DONE)
    await expect(scenario.publish(1)).rejects.toThrow('does not train a model')
  })

  it('fails if the hub lacks the version', async () => {
    await scenario.modelReady()
    await scenario.applyCampaign(evaluationPlan(7))
    await until(async () => (await scenario.campaign()).failureReason === 'VersionNotFound')
    expect((await scenario.campaign()).failureMessage).toContain('no version 7')
  })
})
