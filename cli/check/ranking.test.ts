import { expect, it } from 'vitest'
import { minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { validate } from '#crds/validation/validate.ts'
import { checkRanking } from './ranking.ts'

const FILE = { name: 'digits', hostPath: '/srv/a.csv' }
const REREAD = { ...FILE, reread: 'EachRound' }
const BEST = { publish: 'BestRound' }
const SAMPLED = { participants: { profiles: ['gateway'], perRound: 9 } }

it.each([
  { name: 'BestRound', dataset: REREAD, spec: BEST, want: ['publish BestRound publishes the last round'] },
  { name: 'a sensor', dataset: { name: 'digits', sensor: 'loop' }, spec: BEST, want: ['not comparable'] },
  {
    name: 'patience',
    dataset: REREAD,
    spec: { until: { metric: 'loss', patience: 2 } },
    want: ['until.patience is ignored'],
  },
  { name: 'a threshold', dataset: REREAD, spec: { until: { metric: 'loss', atMost: 2 } }, want: [] },
  { name: 'a file that is read once', dataset: FILE, spec: BEST, want: [] },
  { name: 'another data set', dataset: { ...REREAD, name: 'other' }, spec: BEST, want: [] },
  {
    name: 'another profile',
    dataset: REREAD,
    spec: { ...BEST, participants: { profiles: ['other'] } },
    want: [],
  },
  { name: 'perRound alone', dataset: FILE, spec: SAMPLED, want: [] },
  {
    name: 'perRound and a threshold',
    dataset: FILE,
    spec: { ...SAMPLED, until: { metric: 'loss', atMost: 2 } },
    want: [],
  },
  { name: 'perRound and BestRound', dataset: FILE, spec: { ...SAMPLED, ...BEST }, want: ['perRound is 9'] },
  {
    name: 'perRound, patience and reread',
    dataset: REREAD,
    spec: { ...SAMPLED, until: { metric: 'loss', patience: 2 } },
    want: ['is reread', 'perRound is 9'],
  },
])('warns only if rounds are ranked on samples that can change: $name', ({ dataset, spec, want }) => {
  const manifests = [minimalProfile({ datasets: [dataset] }), minimalRound(spec)]
  const checked = manifests.map((manifest) => ({ file: 'a.yaml', object: validate({ ...manifest }).object }))
  expect(checkRanking(checked)).toEqual(want.map((text) => expect.stringContaining(text) as unknown))
})
