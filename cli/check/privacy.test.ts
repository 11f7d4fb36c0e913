import { expect, it } from 'vitest'
import { PROTECTIONS, WITH_MIN_ROWS } from '#crds/testing/invalid-privacy.ts'
import { minimalModel, minimalProfile, minimalRound } from '#crds/testing/manifests.ts'
import { validate } from '#crds/validation/validate.ts'
import { formatFinding } from '#local/folder/finding.ts'
import { checkPrivacy, findMinRowsErrors, findPrivacyBlockers } from './privacy.ts'

it("reports the conflicts of a campaign's privacy with its model and its data set", () => {
  const manifests = [
    minimalModel({ inputs: [{ columns: [{ name: 'a', scale: { type: 'Standard' } }] }] }),
    minimalProfile({ datasets: [{ name: 'digits', hostPath: '/srv/a.csv', reread: 'EachRound' }] }),
    minimalRound(PROTECTIONS.hostile, 'clipped'),
    minimalRound({ ...PROTECTIONS.Rows, training: { loss: { type: 'Huber' } } }, 'rows'),
  ]
  const checked = manifests.map((manifest) => ({ file: 'a.yaml', object: validate({ ...manifest }).object }))
  expect([
    ...findPrivacyBlockers(checked).map((each) => formatFinding({ ...each, file: 'a.yaml' }, 'warning')),
    ...checkPrivacy(checked),
  ]).toEqual(
    [
      /would not start: EdgeModel digits has an input column/,
      /DeviceProfile gateway: .* remove reread/,
      /only accuracy/,
    ].map(
      (pattern) =>
        expect.stringMatching(new RegExp(`^a.yaml: FederatedRound "rows": .*${pattern.source}`)) as unknown,
    ),
  )
})

it.each([
  ['no guarantee', {}, {}, 'admits only training with privacy.guarantee.type Rows or Nodes'],
  ['the wrong type', PROTECTIONS.Rows, { protects: 'Nodes' }, 'privacy.guarantee.type Nodes'],
  [
    'too high a cost',
    PROTECTIONS.Rows,
    { epsilon: 0.01 },
    'PrivacyBudget limit allows epsilon 0.01, and the rounds cost',
  ],
  ['another unit', PROTECTIONS.Rows, { protects: 'Groups', groupBy: ['id'] }, 'rows.groupBy ["id"]'],
  ['a cost that fits', PROTECTIONS.Rows, {}, undefined],
  ['another data set', {}, { dataset: 'other' }, undefined],
])('compares a campaign with a budget: %s', (_title, campaign, changes, want) => {
  const round = minimalRound(campaign)
  const spec = { dataset: 'digits', protects: 'Rows', epsilon: 100, delta: 1e-6, ...changes }
  const manifests = [round, { ...round, kind: 'PrivacyBudget', metadata: { name: 'limit' }, spec }]
  const checked = manifests.map((manifest) => ({ file: 'a.yaml', object: validate({ ...manifest }).object }))
  expect(findPrivacyBlockers(checked).map(({ message }) => message)).toEqual(
    want === undefined ? [] : [expect.stringContaining(want)],
  )
})

it('warns that perRound may change the groups of secure aggregation', () => {
  const round = minimalRound({ ...PROTECTIONS.masked, participants: { profiles: ['gateway'], perRound: 9 } })
  expect(checkPrivacy([{ file: 'a.yaml', object: validate({ ...round }).object }])).toEqual([
    expect.stringContaining('warning: participants.perRound is 9: if more nodes match, the masked groups'),
  ])
})

it.each([
  { window: { rows: 1, order: 'RowsFirst', everySeconds: 2 }, want: 'window.everySeconds' },
  { csv: { skipLines: [3] }, want: 'csv.skipLines' },
  { csv: { skipLines: [2], header: ['a', 'y'] }, want: 'csv.skipLines' },
  { csv: { skipLines: [2] } },
  { csv: { skipLines: [4, 1, 2] } },
  { csv: { skipLines: [1], header: ['a', 'y'], delimiter: ',' } },
])('rejects rows that are chosen by position: $window $csv', ({ window, csv, want }) => {
  const manifests = [
    minimalModel({ inputs: [{ columns: [{ name: 'a' }], ...(window && { window }) }] }),
    minimalProfile({ datasets: [{ name: 'digits', hostPath: '/srv/a.csv', ...(csv && { csv }) }] }),
    minimalRound(PROTECTIONS.Rows, 'rows'),
  ]
  const checked = manifests.map((manifest) => ({ file: 'a.yaml', object: validate({ ...manifest }).object }))
  expect(findPrivacyBlockers(checked).map(({ message }) => message)).toEqual(
    want ? [expect.stringContaining(want)] : [],
  )
})

it('rejects minRows, with its value and the remedy', () => {
  const checked = [{ file: 'a.yaml', object: validate({ ...minimalRound(WITH_MIN_ROWS) }).object }]
  expect(checked.flatMap(findMinRowsErrors).map(({ message }) => message)).toEqual([
    expect.stringMatching(/rows\.minRows is 2000, .* rows\.samplingRate instead, such as 0\.016,/),
  ])
})
