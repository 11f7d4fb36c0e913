// Edits every leaf field of a FederatedRound on a real API server. An edit is either rejected at once, or it can be
// reverted although the campaign has ended in between, and the operator handles both steps. The seed decides whether
// a field is added, changed or removed, and how; six consecutive seeds try everything.
import { isDeepStrictEqual } from 'node:util'
import * as fc from 'fast-check'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import { FederatedRoundSpec, IMMUTABLE_ROUND_FIELDS } from '#crds/federated-round/federated-round.ts'
import { getZoneSettings } from '#crds/federated-round/hierarchy.ts'
import { type LeafEdits, listLeafEdits } from '#crds/testing/leaf-edits.ts'
import { minimalRound } from '#crds/testing/manifests.ts'
import { shareApiServer } from '#crds/testing/shared-api-server.ts'
import { type Fields, isFields } from '#crds/validation/schema.ts'
import type { ApiServer } from '#e2e/cluster/api-server.ts'
import { assertSameCampaign, validateCampaignPlan } from '#federation/coordinator/plan/plan.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { ApiError } from '#operator/kube/errors.ts'
import { loadKubeConfig } from '#operator/kube/kube-config.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import { federatedRounds } from '#operator/runtime/custom-resources.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import { aCampaign, anObservation } from '#operator/testing/builders.ts'
import { decide } from './decide.ts'
import { buildCampaignPlan } from './plan.ts'
import { getEffectiveSpec } from '#crds/federated-round/effective.ts'

const TYPE = federatedRounds as ResourceType<KubeObject & { spec?: Fields; status?: object }>
const IMMUTABLE = [...IMMUTABLE_ROUND_FIELDS, 'hierarchy.zones.nodeLabel']
const SEED = fc.readConfigureGlobal().seed ?? 1
const FAILED = {
  type: 'Failed',
  status: 'True',
  reason: 'DeadlineExceeded',
  message: '',
  lastTransitionTime: '2026-01-02T03:04:05Z',
} as const

let server: ApiServer
let client: KubeClient
let created = 0

beforeAll(async () => {
  server = await shareApiServer()
  client = createKubeClient(loadKubeConfig(server.kubeconfig), { metrics: createHarness().metrics })
})

afterAll(async () => {
  client.close()
  await server.stop()
})

/** The patch that a client-side `kubectl apply` sends: it removes only what the last manifest had. */
function toPatch(last: unknown, next: unknown): unknown {
  if (!isFields(last) || !isFields(next)) return next ?? (last === undefined ? undefined : null)
  return Object.fromEntries(
    Object.keys({ ...last, ...next }).map((key) => [key, toPatch(last[key], next[key])]),
  )
}

/** Returns the stored spec, or the message with which the API server rejects the write. */
async function write(name: string, spec: Fields, last?: Fields): Promise<Fields | string> {
  const manifest = { ...minimalRound({}, name), spec }
  try {
    const stored = await (last
      ? client.mergePatch(TYPE, manifest.metadata, { spec: toPatch(last, spec) })
      : client.apply(TYPE, manifest))
    return stored.spec ?? {}
  } catch (error) {
    if (error instanceof ApiError && error.status === 422) return error.message
    throw error
  }
}

const toCampaign = (spec: Fields, changes?: Partial<FederatedRound>): FederatedRound =>
  aCampaign({}, { spec: getEffectiveSpec({ spec: FederatedRoundSpec.parse(spec) }), ...changes })

function toPlan(spec: Fields) {
  const observed = anObservation({ campaign: toCampaign(spec) })
  return validateCampaignPlan(buildCampaignPlan(observed, { round: undefined, nodes: [], tiers: [] }))
}

/** Returns the statuses of a failed campaign after each of these specs. */
function reconcileEnded(...specs: Fields[]): FederatedRound['status'][] {
  const statuses: FederatedRound['status'][] = []
  for (const [index, spec] of specs.entries()) {
    const campaign = toCampaign(spec, {
      generation: index + 1,
      status: statuses.at(-1) ?? { conditions: [FAILED] },
    })
    statuses.push(decide(anObservation({ campaign })).status)
  }
  return statuses
}

type Outcome = 'invalid' | 'unchanged' | 'rejected' | 'reverted'

async function editAndRevert(from: Fields, to: Fields, isClientSide: boolean): Promise<Outcome> {
  const name = `edit-${(created += 1)}`
  const before = await write(name, from)
  if (typeof before === 'string') return 'invalid'
  const edited = await write(name, to, isClientSide ? from : undefined)
  if (typeof edited === 'string') return edited.includes('cannot be changed') ? 'rejected' : 'invalid'
  if (isDeepStrictEqual(edited, before)) return 'unchanged'

  // A running campaign goes on, because the hub accepts the new plan.
  assertSameCampaign(toPlan(before), toPlan(edited))
  const statuses = reconcileEnded(before, edited, before)
  const isReported = ['suspend', 'publishAnyway'].every((field) => before[field] === edited[field])
  expect(statuses.map((status) => findCondition({ status }, 'SpecApplied')?.reason)).toEqual([
    undefined,
    isReported ? 'EditIgnored' : undefined,
    undefined,
  ])

  const { spec: _spec, ...identity } = minimalRound({}, name)
  await client.applyStatus(TYPE, { ...identity, status: { ...statuses[1], round: 1 } })
  expect(await write(name, from, isClientSide ? to : undefined)).toEqual(before)
  return 'reverted'
}

/** Tries edits until one changes the field and is otherwise valid. */
async function tryEdits({ base, specs }: LeafEdits, index: number): Promise<Outcome | undefined> {
  const [without, one, other] = specs
  const edits: (readonly [Fields, Fields])[] = [
    [without, one],
    [one, other],
    [other, without],
  ]
  const choice = SEED + index
  const first = choice % edits.length
  // Some fields are valid only together with others, so their parents must be added with them.
  const fallbacks = [
    [base, one],
    [base, other],
  ] as const
  for (const [from, to] of [...edits.slice(first), ...edits.slice(0, first), ...fallbacks]) {
    const outcome = await editAndRevert(from, to, choice % 2 === 1)
    if (outcome === 'rejected' || outcome === 'reverted') return outcome
  }
  return undefined
}

const SPEC = minimalRound().spec
const select = (fields: Fields): Fields => ({ ...SPEC, participants: { profiles: ['gateway'], ...fields } })
const inZones = (zones: Fields): Fields => ({ ...SPEC, hierarchy: { type: 'Zones', zones } })
const LABELS = { matchLabels: { tier: 'edge' } }

it.each<[string, (value: Fields) => Fields, Fields]>([
  ['limits', (limits) => ({ ...SPEC, template: { resources: { limits } } }), { cpu: '2' }],
  ['resources', (resources) => ({ ...SPEC, template: { resources } }), { limits: { cpu: '2' } }],
  ['template', (template) => ({ ...SPEC, template }), { resources: { limits: { cpu: '2' } } }],
  ['matchLabels', (matchLabels) => select({ nodeSelector: { matchLabels } }), LABELS.matchLabels],
  ['nodeSelector', (nodeSelector) => select({ nodeSelector }), LABELS],
  ['selection', (selection) => select({ selection }), { type: 'Utility' }],
  ['zones', inZones, { minUpdates: 2, controller: { nodeSelector: LABELS } }],
  ['controller', (controller) => inZones({ controller }), { nodeSelector: LABELS }],
])('server-side apply returns to an empty %s', async (_, build, value) => {
  expect(await editAndRevert(build({}), build(value), false)).toBe('reverted')
})

it('reverts an edit of all defaults of the zones if the manifest leaves `zones` out', async () => {
  const edited = inZones({ ...getZoneSettings({ type: 'Zones' }), minUpdates: 2 })
  expect(await editAndRevert({ ...SPEC, hierarchy: { type: 'Zones' } }, edited, false)).toBe('reverted')
})

const CASES = listLeafEdits().map((leaf, index) => {
  const isImmutable = IMMUTABLE.some((field) => `${leaf.path}.`.startsWith(`${field}.`))
  return [leaf.path, isImmutable ? 'rejected' : 'reverted', leaf, index] as const
})

it.each(CASES)('an edit of %s is %s', async (_, outcome, leaf, index) => {
  expect(await tryEdits(leaf, index)).toBe(outcome)
})
