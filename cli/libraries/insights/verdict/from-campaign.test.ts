import { expect, it } from 'vitest'
import { buildRecord } from '#crds/campaign-record/build.ts'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import { containerRound } from '#crds/testing/manifests.ts'
import { FIRST_ROUND_MS, loggedRound, recordedCampaign } from '#crds/testing/records.ts'
import { campaign } from '../testing/objects.ts'
import { chooseMetric, summarizeCampaign, toStorable } from './from-campaign.ts'
import type { ShownVerdict } from './verdict.ts'

const baseline = { type: 'NoChange', metrics: { accuracy: 0.7 } }
const metrics = { accuracy: 0.9, loss: 0.3 }
const status: FederatedRoundStatus = {
  initial: { evaluations: 3, metrics: { accuracy: 0.4, loss: 1 } },
  evaluation: { round: 2, evaluations: 3, nodes: 3, samples: 90, metrics, baseline },
  publishedRound: 2,
}

it.each([
  [{}, ['loss', 'accuracy', 'macroF1'], 'accuracy'],
  [{}, ['loss', 'meanSquaredError', 'rootMeanSquaredError'], 'rootMeanSquaredError'],
  [{}, ['loss'], 'loss'],
  [{ evaluation: { metrics: ['auc', 'macroF1'] } }, ['accuracy', 'macroF1', 'auc'], 'auc'],
  [
    { evaluation: { metrics: ['auc'] }, until: { metric: 'macroF1', patience: 2 } },
    ['auc', 'macroF1'],
    'macroF1',
  ],
  [{ until: { metric: 'loss', patience: 2 } }, ['loss', 'accuracy'], 'accuracy'],
])('chooses the metric that the campaign cares about: %j', (spec, available, metric) => {
  expect(chooseMetric(campaign({}, spec).spec, available)).toBe(metric)
})

it('shows the baseline, the start and the result of a status, without a verdict', () => {
  expect(summarizeCampaign({ campaign: campaign(status) })).toMatchObject({
    metric: 'accuracy',
    better: 'Higher',
    baselineType: 'NoChange',
    notCompared: 'Cluster',
    overall: { samples: 90, baseline: 0.7, start: 0.4, federated: 0.9 },
  })
})

it('takes the published round of a record', () => {
  const rounds = [1, 2, 3].map((round) => loggedRound(round, { metrics: { accuracy: round / 10 }, baseline }))
  const spec = buildRecord(recordedCampaign(status), { nowMs: FIRST_ROUND_MS, rounds })
  const verdict = summarizeCampaign({ record: { metadata: { name: 'digits' }, spec } })
  expect(verdict?.overall).toEqual({ baseline: 0.7, start: 0.4, federated: 0.2 })
})

it('omits a start that was scored on other samples', () => {
  const verdict = summarizeCampaign({ campaign: campaign({ ...status, heldOutChangedIn: 2 }) })
  expect(verdict?.overall).toEqual({ samples: 90, baseline: 0.7, federated: 0.9 })
})

it('says that a container trainer is not compared, and nothing before an evaluation', () => {
  const verdict = summarizeCampaign({ campaign: recordedCampaign(status, containerRound()) })
  expect(verdict).toMatchObject({ notCompared: 'ContainerTrainer', scoredOn: 'Nodes' })
  expect(summarizeCampaign({ campaign: campaign() })).toBeUndefined()
})

it('stores only released scores in place of protected ones', () => {
  const secret = { alone: 0.123, federated: 0.456 }
  const shown: ShownVerdict = {
    formatVersion: 1,
    isStorable: false,
    metric: 'accuracy',
    scoredOn: 'HeldOut',
    overall: secret,
    nodes: [{ name: 'north', ...secret }],
  }
  const stored = toStorable(shown, { campaign: campaign(status) })
  expect(stored).toMatchObject({ notCompared: 'Private', nodes: [], overall: { federated: 0.9 } })
  expect(JSON.stringify(stored)).not.toMatch(/0\.123|0\.456/)
})
