import { expect, it } from 'vitest'
import { EdgeModelSpec, type EdgeModelStatus } from '#crds/edge-model/edge-model.ts'
import { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { minimalModel, minimalRound } from '#crds/testing/manifests.ts'
import { ModelVersion } from '#federation/wire/generated/tributary.ts'
import { aProfile } from '#operator/testing/builders.ts'
import { buildPrivacyConditions, toPrivacyStatus } from './privacy.ts'
import { getEffectiveSpec } from '#crds/federated-round/effective.ts'

const guarantees = [{ dataset: 'scans', protects: 'Nodes', epsilon: 8, delta: 1e-6, rounds: 20 }]
const unprotected = [{ model: 'city/traffic', version: 2, reason: 'Trained' }]
const DRIFT = { retraining: { federatedRoundRef: { name: 'weekly' }, drift: { nodesPercent: 10 } } }
const withGate = (gate: object) => ({ rollout: { gates: [gate] } })
const serving = (privacy?: object, latestVersion = 'v3') =>
  ({ latestVersion, versions: [{ version: 3, privacy }, { version: 1 }] }) as EdgeModelStatus

it.each([
  { name: 'is absent without a guarantee', spec: DRIFT, status: serving() },
  { name: 'is absent if the guarantee covers everything', status: serving({ guarantees }) },
  {
    name: 'ignores a gate on errors',
    spec: withGate({ metric: 'errorRate', atMost: 0.1 }),
    status: serving({ guarantees }),
  },
  { name: 'ignores a version that was rolled back', status: serving({ guarantees, unprotected }, 'v1') },
  {
    name: 'names an accuracy gate',
    spec: withGate({ metric: 'accuracy', atLeast: 0.9 }),
    status: serving({ guarantees }),
    want: /^UnprotectedReleases: the accuracy gate/,
  },
  {
    name: 'puts ancestors first',
    spec: DRIFT,
    status: serving({ guarantees, unprotected }),
    want: /^UnprotectedAncestors: city\/traffic v2 was trained without a guarantee.*; spec.retraining.drift/,
  },
  {
    name: 'warns before the first version is trained',
    spec: DRIFT,
    campaign: {},
    status: serving(),
    want: /drift/,
  },
  {
    name: 'names personalized serving',
    campaign: { personalization: { type: 'Ditto', serve: 'Personalized' } },
    status: serving(),
    want: /personalized models/,
  },
])('OutsideGuarantee $name', ({ spec = {}, campaign, status, want = /^$/ }) => {
  const model = { ...aProfile(), status: undefined, spec: EdgeModelSpec.parse(minimalModel(spec).spec) }
  const guaranteedCampaigns = campaign
    ? [{ spec: getEffectiveSpec({ spec: FederatedRoundSpec.parse(minimalRound(campaign).spec) }) }]
    : []
  const conditions = buildPrivacyConditions({ model, guaranteedCampaigns }, status)
  expect(conditions.map(({ reason, message }) => `${reason}: ${message}`).join()).toMatch(want)
})

it.each([
  [{ guarantees, unprotected }, { privacy: { guarantees, unprotected } }],
  [{ guarantees, unprotected: 'of a later release' }, {}],
  [undefined, {}],
])('copies the statement %j of the hub only as a whole', (privacy, want) => {
  expect(toPrivacyStatus(ModelVersion.fromPartial({ privacy: privacy && JSON.stringify(privacy) }))).toEqual(
    want,
  )
})
