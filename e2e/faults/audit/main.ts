/*
 * Audits the Nodes guarantee on the hub's merge, and checks that the audit detects a hub that adds half the noise.
 * Usage: node e2e/faults/audit/main.ts [--out FILE]
 */
import { report, row } from '#build/report/rows.ts'
import { audit } from './audit.ts'

// The largest delta makes the claim easiest to refute: its tail events are frequent enough to observe.
const CLAIM = { epsilon: 1, delta: 0.001 }
const full = await audit({ ...CLAIM, merges: 100_000, noiseShare: 1, seed: 1 })
const half = await audit({ ...CLAIM, merges: 100_000, noiseShare: 0.5, seed: 2 })

const rows = [
  { findings: full, label: '100,000 merges', direction: 'atMost' } as const,
  { findings: half, label: 'the same with half the noise', direction: 'atLeast' } as const,
].flatMap(({ findings, label, direction }) => [
  row({
    name: `${label}: observed epsilon, with ${CLAIM.epsilon} claimed at delta ${CLAIM.delta}`,
    value: findings.epsilon,
    goal: CLAIM.epsilon,
    unit: 'epsilon',
    direction,
  }),
  row({
    name: `${label}: distance of the parameters, relative to the accounted one`,
    value: findings.parameters,
    goal: 1,
    unit: 'times',
    direction,
  }),
  row({
    name: `${label}: distance of the next clipping norm, relative to the accounted one`,
    value: findings.clippingNorm,
    goal: 1,
    unit: 'times',
    direction,
  }),
])
report({ rows })
