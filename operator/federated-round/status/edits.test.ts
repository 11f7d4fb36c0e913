import { isDeepStrictEqual } from 'node:util'
import { describe, expect, it } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import { LABELS } from '#crds/common/names.ts'
import { FederatedRoundSpec, IMMUTABLE_ROUND_FIELDS } from '#crds/federated-round/federated-round.ts'
import { RoundState_Phase as Phase } from '#federation/wire/generated/tributary.ts'
import type { FederatedRound } from '#operator/runtime/types.ts'
import {
  aCampaign,
  aHubState,
  anEdgeController,
  anObservation,
  aPod,
  aRoundState,
} from '#operator/testing/builders.ts'
import { decide } from '../decide.ts'
import { buildEdgeControllerPod } from '../edge-controllers/manifest.ts'
import { hashFields, hashPodSettings } from '../spec-hashes.ts'
import { buildTrainingPod } from '../training-pod/training-pod.ts'
import type { Observation, TrainingPod } from '../types.ts'
import { checkOutdatedPods } from './edits.ts'

const BASE = { rounds: 1, publish: 'Never', activeDeadlineSeconds: 31536000 }
const DONE = aHubState({ current: aRoundState({ phase: Phase.DONE }) })
const ENDS = { Completed: DONE, Failed: aHubState({ failureReason: 'Broken' }) }

describe.each(Object.entries(ENDS))('a campaign that has %s', (phase, hub) => {
  const reconcile = (spec: object, changes: Partial<FederatedRound>) =>
    decide(anObservation({ hub, campaign: aCampaign({ ...BASE, ...spec }, changes) })).status!
  const ended = reconcile({}, { generation: 3 })

  it.each<[string, object, string | undefined]>([
    ['new evaluators', { evaluators: { profiles: ['lab'] } }, 'spec.evaluators'],
    ['more rounds', { rounds: 5, publish: 'EveryRound' }, 'spec.publish, spec.rounds'],
    ['a removed field', { activeDeadlineSeconds: undefined }, 'spec.activeDeadlineSeconds'],
    ['suspend', { suspend: true }, undefined],
  ])('stays so after %s, and names the ignored fields until the edit is undone', (_, spec, fields) => {
    const status = reconcile(spec, { generation: 4, status: ended })
    expect(status.phase).toBe(phase)
    expect(findCondition({ status }, 'SpecApplied')?.message).toBe(
      fields && `${fields} changed after the campaign had ended`,
    )
    expect(reconcile(spec, { generation: 4, status })).toEqual(status)
    expect(findCondition({ status: reconcile({}, { generation: 5, status }) }, 'SpecApplied')).toBeUndefined()
  })

  it('needs no further write', () => {
    expect(reconcile({}, { generation: 3, status: ended })).toEqual(ended)
  })

  it.each<[string, Partial<FederatedRound>]>([
    ['an older release ended it', { generation: 4, status: { ...ended, finalSpec: undefined } }],
    ['an upgraded CRD adds a default', { generation: 3, status: ended }],
    ['it is restored with its status and a new default', { generation: 1, uid: 'new', status: ended }],
  ])('does not warn if %s, but after the next edit', (_, changes) => {
    const status = reconcile({ maxOfflineSeconds: 600 }, changes)
    expect(findCondition({ status }, 'SpecApplied')).toBeUndefined()
    const edited = reconcile({ maxOfflineSeconds: 600, rounds: 2 }, { ...changes, generation: 5, status })
    expect(findCondition({ status: edited }, 'SpecApplied')?.message).toMatch(/^spec.rounds changed/)
  })
})

it('keeps the hashes that statuses and pods have stored', () => {
  const { spec } = aCampaign(BASE)
  expect([hashFields(spec)['rounds'], hashPodSettings(spec)]).toMatchInlineSnapshot(`
    [
      "6b86b273",
      "b015b19a",
    ]
  `)
})

const SETTINGS = {
  image: 'i',
  imagePullPolicy: 'Never',
  hubAddress: 'h:1',
  hubCertificateAuthority: '',
  campaignsFolder: '/c',
} as const

describe('a running campaign', () => {
  const zones = (controller = {}) => ({ hierarchy: { type: 'Zones', zones: { controller } } })
  const before = aCampaign(zones())
  const controller = buildEdgeControllerPod(
    before,
    { name: 'controller', node: 'a', zone: 'north', epoch: 1 },
    SETTINGS,
  )
  const settingsHash = hashPodSettings(before.spec)
  const pods: Partial<Observation> = {
    pods: [
      aPod('a', { name: 'trainer', settingsHash }),
      aPod('b', { settingsHash, deleting: true }),
      aPod('c'),
    ],
    edgeControllers: [
      {
        ...anEdgeController('a'),
        name: 'controller',
        settingsHash: controller.metadata.labels?.[LABELS.settingsHash],
      },
    ],
  }

  it.each<[object, string | undefined]>([
    [{ rounds: 9 }, undefined],
    [zones({ lostAfterSeconds: 5 }), undefined],
    [zones({ port: 4000 }), 'controller'],
    [{ template: { runtimeClassName: 'gpu' } }, 'trainer'],
    [{ template: { imagePullSecrets: [{ name: 'registry' }] } }, 'controller, trainer'],
  ])('names the pods that lack the edit %j', (spec, names) => {
    const problem = checkOutdatedPods(
      anObservation({ ...pods, campaign: aCampaign({ ...zones(), ...spec }) }),
    )
    expect(problem?.message.replace(/.* reached /, '')).toBe(names)
  })

  it('changes the hash with every mutable field that a training pod depends on', () => {
    const pod = { name: 'p', node: 'a', modelUid: 'm', dataset: { hostPath: '/data/a.csv' } } as TrainingPod
    const build = (spec: object) =>
      buildTrainingPod(
        aCampaign({ personalization: { type: 'Ditto', serve: 'Personalized' }, ...spec }),
        pod,
        SETTINGS,
      )
    const edits = {
      rounds: 9,
      suspend: true,
      participants: { profiles: ['other'], perRound: 2 },
      evaluators: { profiles: ['lab'] },
      completion: { minUpdates: 2, deadlineSeconds: 5, offlineSeconds: 30, maxAttempts: 9 },
      startDeadlineSeconds: 5,
      activeDeadlineSeconds: 5,
      maxOfflineSeconds: 600,
      until: { metric: 'loss', atMost: 1 },
      publish: 'EveryRound',
      publishAnyway: true,
      template: { priorityClassName: 'high' },
      ...zones(),
    }
    const mutable = Object.keys(FederatedRoundSpec.shape).filter(
      (name) => !IMMUTABLE_ROUND_FIELDS.includes(name),
    )
    expect(Object.keys(edits).sort()).toEqual(mutable.sort())
    const listChanging = (part: 'spec' | 'metadata'): string[] =>
      Object.entries(edits).flatMap(([name, value]) =>
        isDeepStrictEqual(build({ [name]: value })[part], build({})[part]) ? [] : name,
      )
    expect(listChanging('spec')).toEqual(['maxOfflineSeconds', 'publish', 'template'])
    expect(listChanging('metadata')).toEqual(listChanging('spec'))
  })
})
