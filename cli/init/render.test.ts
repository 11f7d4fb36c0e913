import { expect, test } from 'vitest'
import { readManifests } from '#crds/validation/read.ts'
import { validate } from '#crds/validation/validate.ts'
import { explain, set, setFields } from './decisions.ts'
import { extend, type Proposal, toDraft } from './proposal.ts'
import { renderManifests } from './render.ts'

const STRINGS = [
  'No',
  'on',
  'y',
  '007',
  '1e3',
  '1_000',
  '0x1F',
  '~',
  '12:30',
  '2026-01-01',
  'a: b',
  '#1',
  '<<',
  '=',
  'a\nb',
  '\u2028',
  '\u0085',
  'a\uFFFE\uFFFFb',
]

const MODEL = {
  inputs: [{ columns: [{ name: 'off', categories: STRINGS }] }],
  outputs: [{ column: 'y', classes: STRINGS }],
}
const PROPOSAL: Proposal = {
  task: 'classification',
  rows: new Map([
    ['north', 100],
    ['south', 100],
  ]),
  decisions: [
    set('dataset.hostPath', '/srv/churn/samples.csv'),
    ...setFields('model', MODEL),
    explain('model.inputs.0.columns.0', 'A name with\nkind: Secret\u2028in it.'),
    set('campaign.training.loss', { type: 'SoftmaxCrossEntropy' }),
  ],
}

test('a later decision replaces a field, and the comments inside it', () => {
  const { model, dataset, comments } = toDraft(
    extend(PROPOSAL, () => [
      set('model.inputs.0.columns', [{ name: 'x' }]),
      set('dataset.hostPath', undefined),
    ]),
  )
  expect([model.inputs, dataset, comments.size]).toEqual([[{ columns: [{ name: 'x' }] }], {}, 0])
  expect(toDraft(PROPOSAL).model).toEqual(MODEL)
})

test('the manifests are valid, and strings and comments survive YAML 1.1', () => {
  const settings = [set('campaign.rounds', 3), set('campaign.training.epochs', 2, 'Few rows.')]
  const text = [
    ...renderManifests(
      '007',
      extend(PROPOSAL, () => settings),
    ).values(),
  ].join('---\n')
  const manifests = readManifests(Buffer.from(text))
  expect(manifests.flatMap((manifest) => validate(manifest).errors)).toEqual([])
  expect(manifests[1]).toMatchObject({ metadata: { name: '007' }, spec: MODEL })
  expect(text).toContain('    # Few rows.\n    epochs: 2\n')
  // kubectl's parser breaks lines at these characters, or rejects them.
  expect(text).not.toMatch(/[\u0085\u2028\uFFFE\uFFFF]/)
})

test.each([
  { siteDataset: undefined, completion: undefined },
  { siteDataset: 'visits', completion: { minUpdates: 4 } },
])('a quorum is written only for sites, which must all approve: %j', ({ siteDataset, completion }) => {
  const rows = new Map(Array.from({ length: 4 }, (_, index) => [`node-${index}`, 100]))
  const proposal = { ...PROPOSAL, rows, ...(siteDataset && { siteDataset }) }
  const [manifest] = readManifests(
    Buffer.from(renderManifests('churn', proposal).get('federated-round.yaml') ?? ''),
  )
  expect((manifest?.['spec'] as { completion?: object } | undefined)?.completion).toEqual(completion)
})
