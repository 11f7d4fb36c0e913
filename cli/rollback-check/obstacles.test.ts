import { expect, it } from 'vitest'
import { listObstacles } from './obstacles.ts'

const source = { storageUri: 'configmap://model/model.onnx' }
const round = { modelRef: { name: 'a' }, rounds: 1, training: { loss: { type: 'Huber' } } }
const list = (kind: string, object: object, release: string) =>
  listObstacles(kind, { apiVersion: '', kind, metadata: { name: 'a' }, ...object }, release)

it.each([
  ['EdgeModel', '0.4.0', [], { spec: { source, outputs: [{ holds: 'Logits' }] } }],
  ['EdgeModel', '0.3.0', ['spec.outputs[].holds'], { spec: { source, outputs: [{ holds: 'Logits' }] } }],
  ['EdgeModel', '0.3.0', ['spec.inputs: more entries than 1'], { spec: { inputs: [{}, {}] } }],
  ['EdgeModel', '0.2.0', ['spec.source: not set'], { spec: {} }],
  [
    'EdgeModel',
    '0.2.0',
    ['status.format: safetensors'],
    { spec: { source }, status: { format: 'safetensors' } },
  ],
  ['EdgeModel', '0.4.0', [], { status: { parameterCount: 9, versions: [{ parentDigest: 'a' }] } }],
  [
    'EdgeModel',
    '0.4.0',
    ['status.versions[].parentDigest: a version has trees'],
    { status: { versions: [{ parentDigest: 'a' }] } },
  ],
  ['FederatedRound', '0.2.0', [], { spec: { ...round, evaluation: { split: 'Tail' } } }],
  [
    'FederatedRound',
    '0.3.0',
    ['spec.evaluation.split: Groups'],
    { spec: { evaluation: { split: 'Groups' } } },
  ],
  ['FederatedRound', '0.4.0', ['spec.trainer.type: Trees'], { spec: { trainer: { type: 'Trees' } } }],
  ['Site', '0.5.0', ['status.collects: true'], { status: { collects: true } }],
  ['FederatedRound', '0.5.0', [], { spec: { trainer: { type: 'Trees' } } }],
  ['EdgeModel', '0.5.0', [], { status: { versions: [{ parentDigest: 'a' }] } }],
  [
    'FederatedRound',
    '0.2.0',
    ['spec.privacy', 'spec.privacy.guarantee.type: Rows'],
    { spec: { ...round, privacy: { guarantee: { type: 'Rows' } } } },
  ],
  ['DeviceProfile', '0.4.0', ['spec.datasets[].where'], { spec: { datasets: [{}, { where: {} }] } }],
  ['PrivacyBudget', '0.3.0', [], { account: { formatVersion: 1 } }],
  ['PrivacyBudget', '0.5.0', [], { account: { entries: [{ knownSpent: 3 }] } }],
  ['PrivacyBudget', '0.3.0', ['account.formatVersion: 2'], { account: { formatVersion: 2 } }],
  [
    'PrivacyBudget',
    '0.4.0',
    ['spec.protects: Groups', 'spec.groupBy'],
    { spec: { protects: 'Groups', groupBy: ['id'] } },
  ],
  ['Site', '0.3.0', ['the whole kind'], {}],
])('finds in a %s that %s does not understand %j', (kind, release, fields, object) => {
  expect(list(kind, object, release).map(({ field }) => field)).toEqual(fields)
})

it.each([
  ['FederatedRound', 'Delete the campaign', { spec: { ...round, aggregation: { maxSamples: 9 } } }],
  ['FederatedRound', 'Remove it', { spec: { ...round, participants: { minCharge: '9%' } } }],
  ['EdgeModel', 'keep its manifest', { spec: { source, outputs: [{ steps: 2 }] } }],
])('advises for a %s: %s', (kind, advice, object) => {
  expect(list(kind, object, '0.2.0').map(({ remedy }) => remedy)).toEqual([expect.stringContaining(advice)])
})
