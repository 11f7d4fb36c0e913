import { describe, expect, it } from 'vitest'

import { aCampaign, aHubState, anObservation } from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import { buildCampaignPlan } from './plan.ts'
import { deriveEvents } from './status/events.ts'
import type { ModelView, Observation } from './types.ts'

const MIB = 2 ** 20
const withLimit = (memory: string) => ({ template: { resources: { limits: { memory } } } })

interface Case {
  spec?: object
  model?: Partial<ModelView>
  podBytes?: number
  agentLimitBytes?: number
}

function observe({ spec, model, podBytes, agentLimitBytes }: Case): Observation {
  return anObservation({
    campaign: aCampaign(spec),
    model: { uid: 'uid-model', admitted: 'Yes', message: '', agents: [], ...model },
    hub: aHubState({ podBytes }),
    agentLimitBytes,
  })
}

const findWarning = (given: Case) =>
  decide(observe(given)).status?.conditions?.find(({ type }) => type === 'FitsMemory')

describe("the pod's limit in the plan", () => {
  const image = { data: { image: {} } } as Partial<ModelView>

  it.each<[string, Case, number | undefined]>([
    ['is the default for images', { model: image }, 1024 * MIB],
    ['follows the template', { model: image, spec: withLimit('3Gi') }, 3072 * MIB],
    ['is absent without a limit', { model: image, spec: { template: { resources: {} } } }, undefined],
    ['is absent for a limit of 0', { model: image, spec: withLimit('0') }, undefined],
    ['is absent for tables, which keep their bits', { model: { data: {} } }, undefined],
  ])('%s', (_title, given, expected) => {
    const plan = buildCampaignPlan(observe(given), { round: undefined, nodes: [], tiers: [] })
    expect(plan.podLimitBytes).toBe(expected)
  })
})

describe('the condition FitsMemory', () => {
  const large = { servedBytes: 100 * MIB }

  it.each<[string, Case]>([
    ['the hub has no estimate', {}],
    ['the estimate equals the limit', { podBytes: 1024 * MIB }],
    ['the limit was raised', { podBytes: 1900 * MIB, spec: withLimit('2Gi') }],
    ['a version fits the agents', { model: { servedBytes: 82 * MIB } }],
    ['agents have more memory', { model: large, agentLimitBytes: 1024 * MIB }],
    ['nothing is published', { model: large, spec: { publish: 'Never' } }],
  ])('is absent if %s', (_title, given) => {
    expect(findWarning(given)).toBeUndefined()
  })

  it.each<[string, Case, RegExp]>([
    ['PodMemoryLow', { podBytes: 1900 * MIB }, /up to 1920Mi.* is 1024Mi: raise it/],
    ['AgentMemoryLow', { model: large }, /about 640Mi .* of 100Mi.* is 512Mi: raise it/],
    ['PodMemoryLow', { podBytes: 1900 * MIB, model: large }, /1920Mi.*; agents need about 640Mi/],
  ])('warns with %s before the first round', (reason, given, message) => {
    expect(findWarning(given)).toMatchObject({
      status: 'False',
      reason,
      message: expect.stringMatching(message) as string,
    })
    const events = deriveEvents(undefined, decide(observe(given)).status ?? {})
    expect(events).toContainEqual(expect.objectContaining({ type: 'Warning', reason }))
  })
})
