import { expect, it } from 'vitest'
import type { VersionSummary } from '#federation/wire/subresources.ts'
import { formatVersions } from './format.ts'

const digest = `sha256:${'a'.repeat(64)}`
const common = { digest, created: '2026-01-02T03:04:05.678Z', states: [], nodes: { count: 0, names: [] } }
const TRAINED: VersionSummary = {
  ...common,
  version: 3,
  states: ['Stable'],
  nodes: { count: 12, names: ['a', 'b'] },
  formats: ['onnx'],
  origin: { type: 'Training', campaign: 'weekly', round: 8 },
  parent: { digest, version: 1 },
  metrics: { accuracy: 0.912345, loss: 0.3, f1: 1, auc: 1 },
}

it('shows origin, parent, metrics and nodes', () => {
  const promoted = { origin: { type: 'Promotion', uri: 'edgemodel://test/m:2' }, parent: { digest } }
  const items = [
    { ...common, ...promoted, version: 4, states: ['Rejected', 'Pruned'] },
    TRAINED,
    { ...common, version: 2, states: ['Lost'] },
  ]
  expect(
    formatVersions(items, false)
      .split('\n')
      .map((line) => line.split(/ {3,}/)),
  ).toEqual([
    ['VERSION', 'STATE', 'NODES', 'PARENT', 'ORIGIN', 'METRICS'],
    ['v4', 'Rejected,Pruned', '0', 'sha256:aaaaaaaaaaaa', 'Promotion edgemodel://test/m:2', '-'],
    ['v3', 'Stable', '12', 'v1', 'Training weekly, round 8', 'accuracy=0.9123,loss=0.3,f1=1 +1 more'],
    ['v2', 'Lost', '0', '-', '-', '-'],
  ])
})

it('says how many nodes the metrics cover', () => {
  const partial = { ...TRAINED, coverage: { nodes: 6, eligible: 8 } }
  expect(formatVersions([partial], false)).toMatch(/ \+1 more on 6 of 8 eligible nodes$/)
})

it('shows all metrics, the digest and node names in the wide form', () => {
  const cells = formatVersions([TRAINED], true).split('\n')[1]?.split(/ {3,}/).slice(5)
  expect(cells).toEqual([
    'accuracy=0.9123,loss=0.3,f1=1,auc=1',
    '2026-01-02T03:04:05Z',
    'onnx',
    digest,
    'a,b +10 more',
  ])
})

it('shows guarantees, and says which training they do not cover', () => {
  const guarantees = [
    { dataset: 'scans', protects: 'Nodes' as const, epsilon: 7.981, delta: 1e-6, rounds: 20 },
  ]
  const unprotected = [{ model: 'city/traffic', version: 3, reason: 'Trained' as const }]
  const items = [
    { ...TRAINED, privacy: { guarantees, unprotected } },
    { ...common, version: 2, metrics: { accuracy: 0.8712 }, privacy: { guarantees, metricError: 0.03 } },
    { ...common, version: 1 },
  ]
  const lines = formatVersions(items, false).split('\n')
  expect(lines[2]).toContain('accuracy=0.87 ± 0.03')
  expect(lines.map((line) => line.split(/ {3,}/).at(-1))).toEqual([
    'GUARANTEE',
    'incomplete (scans: Nodes, epsilon 7.99, delta 1e-6)',
    'scans: Nodes, epsilon 7.99, delta 1e-6',
    '-',
    'warning: v3: city/traffic v3 was trained without a guarantee, so the guarantee does not cover all training',
  ])
})

it('shows the warnings of versions that are in use', () => {
  const items = [TRAINED, { ...common, version: 2 }].map((item) => ({ ...item, warning: 'no scales' }))
  expect(formatVersions(items, false).split('\n').slice(3)).toEqual(['warning: v3: no scales'])
})
