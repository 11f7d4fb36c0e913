// Records what the operator decides with the hub of each release, and what the hub makes of an old agent's failure.
import { expect, it } from 'vitest'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { minimalModel } from '#crds/testing/manifests.ts'
import { PROTECTIONS } from '#crds/testing/invalid-privacy.ts'
import {
  CampaignState,
  ModelState,
  ModelState_Phase,
  PlanningState,
  RoundState_Phase,
  TwinsState,
} from '#federation/wire/generated/tributary.ts'
import { explainIfOutdated } from '#hub/fleet/outdated-agents.ts'
import { decide as decideProfile } from '#operator/device-profile/decide.ts'
import { aCollection, aModelSpec, aSensorProfile } from '#operator/device-profile/testing/builders.ts'
import { decide as decideModel } from '#operator/edge-model/decide.ts'
import { decide as decideCampaign } from '#operator/federated-round/decide.ts'
import type { Observation } from '#operator/federated-round/types.ts'
import { aCampaign, aNode, anObservation, aProfile, aRoundState, T0 } from '#operator/testing/builders.ts'

type Condition = Record<'type' | 'status' | 'reason' | 'message', string>
interface Decision {
  actions: readonly { kind: string }[]
  status?: { conditions?: readonly Condition[] | undefined } | undefined
}

/** Keeps only what depends on the hub's release. */
function summarize(title: string, { actions, status }: Decision): string {
  const plans = actions.map(({ kind }) => kind).filter((kind) => /^apply(Campaign|Model)$/.test(kind))
  const outdated = (status?.conditions ?? []).filter(({ reason }) => reason === 'HubOutdated')
  const lines = [...Map.groupBy(outdated, ({ message }) => message)].map(
    ([message, group]) => `  ${group.map((each) => `${each.type}=${each.status}`).join(' ')}: ${message}\n`,
  )
  return `${title}: ${plans.join() || 'no plan'}\n${lines.join('')}`
}

const OF_0_3 = { supportsTasks: true, supportsTrainers: true, supportsProtection: true }
const OF_0_4 = { ...OF_0_3, revision: 1, supportsSampleWeights: true }
const CAMPAIGN_HUBS: Record<string, Partial<CampaignState>> = {
  '0.2.0': {},
  '0.3.0': OF_0_3,
  '0.3.0, known': { ...OF_0_3, known: true },
  '0.4.0': OF_0_4,
  '0.5.0': { ...OF_0_4, supportsTrees: true, supportsSamplingRate: true, supportsEvaluators: true },
}
const loss = { type: 'SoftmaxCrossEntropy' }
const participants = { profiles: ['gateway'] }
const CLIPPING = { clipping: { type: 'Fixed', fixed: { maximumNorm: 1 } } }
const CAMPAIGNS: Record<string, object> = {
  plain: {},
  task: { task: { type: 'Evaluation' }, rounds: undefined, training: undefined },
  'stored weights': { training: { loss, classWeights: 'Balanced', storeClassWeights: true } },
  'own loss': { training: { loss: { type: 'Model' } } },
  metrics: {
    training: { loss, classWeights: 'SquareRoot' },
    evaluation: { metrics: ['macroF1'], split: 'Stratified' },
    until: { metric: 'macroF1', patience: 2 },
    publish: 'BestRound',
  },
  planned: { participants: { ...participants, perRound: 2, overProvision: 1.5, maxRefusals: 2 } },
  'planned, best round': { participants: { ...participants, maxRefusals: 2 }, publish: 'BestRound' },
  clipping: { aggregation: { ...CLIPPING, maxSamples: 9 } },
  'clipping, suspended': { aggregation: CLIPPING, suspend: true },
  rows: PROTECTIONS.Rows,
  'sampling rate': {
    evaluation: { split: 'Random' },
    privacy: {
      guarantee: { type: 'Rows', epsilon: 3, delta: 1e-6, maxRounds: 3, rows: { samplingRate: 0.5 } },
    },
  },
  offline: { completion: { offlineSeconds: 60 } },
  weights: { dataset: 'weighted' },
  trainer: { trainer: { type: 'Container', container: { image: 'trainer:1' } } },
}

it('decides about campaigns', async () => {
  const profile = aProfile()
  const datasets = profile.spec.datasets.flatMap((dataset) => [
    { ...dataset, allowTrainers: true },
    { ...dataset, name: 'weighted', weightColumn: 'w' },
  ])
  const lines = Object.entries(CAMPAIGNS).flatMap(([name, spec]) =>
    Object.entries(CAMPAIGN_HUBS).map(([release, state]) => {
      const observed = anObservation({
        campaign: aCampaign(spec),
        profiles: [{ ...profile, spec: { ...profile.spec, datasets } }],
        hub: { kind: 'known', state: CampaignState.fromPartial(state) },
        allowedTrainers: 'All',
        ...(release !== '0.2.0' && { planning: PlanningState.create() }),
      })
      return summarize(`${name}, hub ${release}`, decideCampaign(observed))
    }),
  )
  const current = aRoundState({ round: 3, phase: RoundState_Phase.DONE })
  const hub: Observation['hub'] = { kind: 'known', state: CampaignState.create({ known: true, current }) }
  const model = { ...anObservation().model!, ignoresRollout: true }
  lines.push(summarize('rollout, hub 0.1.0', decideCampaign(anObservation({ hub, model }))))
  await expect(lines.join('')).toMatchFileSnapshot('testdata/golden/campaigns.txt')
})

const OF_0_2 = {
  rollout: { reason: 'Soaking', message: 'step 1', stable: 1 },
  places: [{ storageUri: 's3://models' }],
}
const MODEL_HUBS = {
  '0.1.0': {},
  '0.2.0': OF_0_2,
  '0.3.0': {
    ...OF_0_2,
    rollout: { ...OF_0_2.rollout, specDigest: 'x' },
    retention: {},
    supportsLabelSettings: true,
    supportsThreads: true,
    supportsImports: true,
  },
}
const serving = { nodeSelector: {} }
const MODELS: Record<string, object> = {
  plain: {},
  labels: { inputs: [{ columns: [{ name: 'a', size: 2 }] }], outputs: [{ steps: 2 }] },
  'named inputs': { inputs: [{ name: 'x', columns: [{ name: 'a' }] }] },
  source: {
    source: { storageUri: 's3://models/a.onnx', revision: 2 },
    promotion: { allowedNamespaces: ['a'] },
  },
  'declared output': { outputs: [{ holds: 'Logits' }] },
  'no source': { source: undefined },
  threads: { serving: { ...serving, threads: 2 } },
  'one thread': { serving: { ...serving, threads: 1 } },
  retention: { revisionHistoryLimit: 3 },
  rollout: { serving, rollout: {} },
  'rollout requests': { serving, rollout: { reject: { versions: [1] } } },
  export: { publishTo: [{ storageUri: 's3://models' }] },
}

it('decides about models', async () => {
  const lines = Object.entries(MODELS).flatMap(([name, changes]) =>
    Object.entries(MODEL_HUBS).map(([release, reported]) => {
      const spec = EdgeModelSpec.parse(minimalModel({ ...changes }).spec)
      const state = ModelState.create({
        ...reported,
        phase: ModelState_Phase.READY,
        versions: [{ version: 1 }],
      })
      const decision = decideModel({
        now: T0,
        model: { ...aProfile(), spec, status: { observedGeneration: 1 } },
        nodes: [],
        campaigns: [],
        agentPods: { serving: new Map(), fetching: new Map() },
        hub: { kind: 'known', state },
      })
      const { source, conditions = [] } = decision.status ?? {}
      const imported = conditions.some(({ type }) => type === 'SourceImported')
      return summarize(`${name}, hub ${release} (source ${source?.id}, imported ${imported})`, decision)
    }),
  )
  await expect(lines.join('')).toMatchFileSnapshot('testdata/golden/models.txt')
})

it('decides about profiles', async () => {
  const profile = aSensorProfile({
    datasets: [{ name: 'traffic', sensor: 'segments', report: { model: 'traffic' } }],
    actuators: undefined,
    microcontrollers: {
      models: [{ name: 'traffic', mqtt: { address: 'mqtt://broker', topic: 'models' } }],
      coapPort: 5683,
    },
  })
  const models = new Map([['traffic', { ...aModelSpec('speed'), serving }]])
  const collections = {
    '0.1.0': aCollection({}, { models, hub: { kind: 'known', state: undefined } }),
    '0.2.0': aCollection({}, { models }),
    '0.3.0 without collectors': aCollection({ collectors: 0, twins: TwinsState.create() }, { models }),
  }
  const lines = Object.entries(collections).map(([release, collection]) =>
    summarize(`hub ${release}`, decideProfile({ now: T0, profile, nodes: [aNode('a')], collection })),
  )
  await expect(lines.join('')).toMatchFileSnapshot('testdata/golden/profiles.txt')
})

it("explains an agent's failures", async () => {
  const versions = [{ version: 1 }, { version: 2, format: 'safetensors' }] as const
  const lines = ['ModelUnusable', 'ModelSetAside', 'DiskFull'].flatMap((failureReason) =>
    versions.map(({ version: failedVersion }) => {
      const shown = explainIfOutdated({ failureReason, failureMessage: 'text', failedVersion }, versions)
      return `${failureReason} of v${failedVersion}: ${shown.failureReason}: ${shown.failureMessage}\n`
    }),
  )
  await expect(lines.join('')).toMatchFileSnapshot('testdata/golden/agents.txt')
})
