import { describe, expect, it } from 'vitest'
import { containerRound, statisticsRound } from '#crds/testing/manifests.ts'
import { type CampaignSource, pairCampaigns } from '../campaign-source.ts'
import { buildCurve } from '../curve.ts'
import { sanitize, toSafeJson } from '../sanitize.ts'
import type { Campaign } from '../snapshot.ts'
import { at, campaign, metadata, record, round, rounds } from '../testing/objects.ts'
import { compareCampaigns } from './compare.ts'
import { comparisonToCsv } from './csv.ts'

const inStatus = (...numbers: number[]) => ({
  history: numbers.map((number) => {
    const { metrics, completedAt } = round(number)
    return { round: number, updates: 3, wanted: 3, samples: 300, evaluations: 3, metrics, completedAt }
  }),
})
const recorded = (of: Campaign, logged = rounds(3)): CampaignSource => ({
  campaign: of,
  record: record(of, logged),
})
const learning = (learningRate: number) => ({
  training: { loss: { type: 'SoftmaxCrossEntropy' }, optimizer: { type: 'SGD', learningRate } },
})

describe('a curve', () => {
  it('continues the record with the rounds that only the status has', () => {
    const curve = buildCurve({ campaign: campaign(inStatus(5, 4, 3)), record: record(campaign(), rounds(3)) })
    expect(
      curve.points.map(({ round: number, seconds, totalBytes }) => [number, seconds, totalBytes]),
    ).toEqual([
      [1, 10, 3000],
      [2, 20, 6000],
      [3, 30, 9000],
      [4, 40, undefined],
      [5, 50, undefined],
    ])
  })

  it('counts the rounds that were thinned out, and keeps their bytes', () => {
    const comparison = compareCampaigns([{ record: record(campaign(), rounds(1000)) }])
    const [{ curve, bytes } = { curve: buildCurve({}), bytes: 0 }] = comparison.campaigns
    expect([curve.rounds, curve.points.length + curve.omitted, bytes]).toEqual([1000, 1000, 3_000_000])
    expect(comparison.notes).toEqual([
      `digits shows ${curve.points.length} of 1000 rounds; the others were thinned out or lost.`,
    ])
  })
})

it('pairs a record only with the campaign that it belongs to', () => {
  const old = { ...campaign(), metadata: metadata('digits', { uid: 'aaaaaaaa-1' }) }
  const reused = { ...campaign(), metadata: metadata('digits', { uid: 'bbbbbbbb-2' }) }
  const kept = record(old, rounds(1))
  const restored = { ...reused, status: { record: kept.metadata.name } }
  const elsewhere = { ...old, metadata: { ...old.metadata, namespace: 'plant' } }
  expect(pairCampaigns([restored], [kept])).toEqual([{ campaign: restored, record: kept }])
  const sources = pairCampaigns([reused, elsewhere], [kept])
  expect(sources).toEqual([{ campaign: reused }, { campaign: elsewhere }, { record: kept }])
  expect(compareCampaigns(sources).campaigns.map(({ label, deleted }) => [label, deleted])).toEqual([
    ['city/digits@bbbbbbb2', false],
    ['plant/digits', false],
    ['city/digits@aaaaaaa1', true],
  ])
})

describe('a comparison', () => {
  it.each([
    ['Completed', 1, { round: 1, value: 0.5 }],
    ['Completed', 3, undefined],
    ['Training', 1, undefined],
  ] as const)(
    'has the result of a campaign in phase %s that published round %i',
    (phase, publishedRound, want) => {
      const { metrics } = compareCampaigns([recorded(campaign({ phase, publishedRound }))])
      expect(metrics.find(({ name }) => name === 'accuracy')?.values[0]?.published).toEqual(want)
    },
  )

  it.each([
    [0.7, 0],
    [0.8, 1],
  ])('notices from a starting loss of %d whether the folder has changed', (second, count) => {
    const sources = [0.7, second].map((loss, number) => ({
      ...recorded(campaign({ initial: { metrics: { loss }, evaluations: 3 } })),
      run: { number, command: 'run' as const, findings: [] },
    }))
    expect(compareCampaigns(sources).notes.filter((note) => note.includes('other data'))).toHaveLength(count)
  })

  it.each([
    ['HeldOut', 60, 0],
    ['TestSet', 200, 0],
    ['TestSet', 60, 1],
  ] as const)('compares 200 test samples only with test samples (%s, %d)', (scoredOn, samples, count) => {
    const facts = { formatVersion: 1, isStorable: true, metric: 'loss', nodes: [] as [] } as const
    const verdicts = [
      { ...facts, scoredOn: 'TestSet' as const, overall: { samples: 200 } },
      { ...facts, scoredOn, overall: { samples } },
    ]
    const sources = verdicts.map((verdict, number) => ({
      ...recorded(campaign({ initial: { metrics: { loss: 0.7 }, evaluations: 3 } })),
      run: { number, command: 'run' as const, findings: [] },
      verdict,
    }))
    expect(compareCampaigns(sources).notes.filter((note) => note.includes('other data'))).toHaveLength(count)
  })

  it('warns if campaigns of one model started from different versions', () => {
    const sources = [1, 2].map((baseVersion) => recorded(campaign({ baseVersion }, {}, `try-${baseVersion}`)))
    expect(compareCampaigns(sources).notes).toEqual([
      expect.stringMatching(/try-1 from v1, try-2 from v2\.$/),
    ])
  })

  it("has the confusion matrix of the status, or else that of the record's best round", () => {
    const confusion = [{ label: 'a', predicted: [5] }]
    const evaluation = { round: 3, metrics: { loss: 1 }, evaluations: 3, nodes: 3, samples: 5, confusion }
    const kept = record(campaign(), rounds(3))
    kept.spec.best = { round: 2, metricName: 'loss', metrics: { loss: 1 }, confusion }
    const sources = [
      { campaign: campaign({ evaluation }), record: kept },
      { record: kept },
      { campaign: campaign() },
    ]
    expect(compareCampaigns(sources).campaigns.map((each) => each.confusion)).toEqual([
      { round: 3, rows: confusion },
      { round: 2, rows: confusion },
      undefined,
    ])
  })

  it('warns if fewer nodes evaluated the last round', () => {
    const logged = [...rounds(2), { ...round(3), evaluations: 1 }]
    expect(compareCampaigns([recorded(campaign(), logged)]).notes).toEqual([
      expect.stringContaining('Only 1 of 3 nodes evaluated round 3 of digits'),
    ])
  })

  it('says how many nodes the shown values cover', () => {
    const logged = [...rounds(2), { ...round(3), coverage: { nodes: 3, eligible: 8 } }]
    expect(compareCampaigns([recorded(campaign(), logged)]).notes).toEqual([
      'digits evaluated round 3 on 3 of 8 eligible nodes; the others may score worse.',
    ])
  })

  it('does not call rounds lost that only the next write of the record has', () => {
    const source = { campaign: campaign(inStatus(6, 5)), record: record(campaign(), rounds(3)) }
    expect(compareCampaigns([source]).notes[0]).toContain(
      '5 of 6 rounds; the others are not in its record yet',
    )
  })

  it('lists only the settings that differ, also between a campaign and a record', () => {
    const deleted = {
      record: record(
        campaign({}, { ...learning(0.5), until: { metric: 'loss', patience: 2 } }, 'b'),
        rounds(3),
      ),
    }
    const { settings, notes } = compareCampaigns([recorded(campaign({}, learning(0.1), 'a')), deleted])
    expect(settings).toEqual([
      { path: 'training.optimizer.learningRate', values: ['0.1', '0.5'] },
      { path: 'until.metric', values: [null, 'loss'] },
      { path: 'until.patience', values: [null, '2'] },
    ])
    expect(notes).toEqual([])
  })

  it("finds the best round in each metric's direction, also for a trainer's own", () => {
    const metrics = [{ name: 'map', reportAs: 'mAP', better: 'Higher' }, { name: 'constructor' }]
    const own = campaign({}, containerRound({}, { metrics }).spec)
    const logged = [2, 3, 1].map((value, index) =>
      round(index + 1, { metrics: { mAP: value, loss: value, constructor: value } }),
    )
    expect(compareCampaigns([recorded(own, logged), recorded(campaign({}, {}, 'b'))]).metrics).toEqual([
      {
        name: 'loss',
        better: 'Lower',
        values: [{ last: 1, best: { round: 3, value: 1 } }, expect.anything()],
      },
      { name: 'accuracy', better: 'Higher', values: [null, { last: 0.75, best: { round: 3, value: 0.75 } }] },
      { name: 'constructor', values: [{ last: 1 }, null] },
      { name: 'mAP', better: 'Higher', values: [{ last: 1, best: { round: 2, value: 3 } }, null] },
    ])
  })

  it("never holds a trainer's secrets, and says which settings it left out", () => {
    const withConfig = (config: object, name: string) =>
      recorded(campaign({}, containerRound({}, { config }).spec, name))
    const comparison = compareCampaigns([
      withConfig({ apiKey: 'hunter2', lr: 'auto' }, 'a'),
      withConfig({ apiKey: 'x', lr: '1' }, 'b'),
    ])
    expect(JSON.stringify(comparison)).not.toContain('hunter2')
    expect(comparison.settings).toEqual([
      { path: 'trainer.container.config.lr', values: ['(not recorded)', '1'] },
    ])
    expect(comparison.notes).toEqual([expect.stringContaining('trainer.container.config.apiKey')])
  })

  it('marks a value that later rounds lack, and a record whose campaign was deleted while it ran', () => {
    const logged = [round(1), round(2, { metrics: { accuracy: 0.1 } })]
    const { campaigns, metrics, notes } = compareCampaigns([{ record: record(campaign(), logged) }])
    expect(metrics.map(({ name, values }) => [name, values[0]?.lastRound])).toEqual([
      ['accuracy', undefined],
      ['loss', 1],
    ])
    expect(notes).toEqual([expect.stringContaining('The later rounds of digits lack loss')])
    expect(campaigns[0]?.phase).toBe('Deleted')
  })

  it('warns of a record in a newer format', () => {
    const { metadata: meta, spec } = record(campaign(), rounds(1))
    const { notes } = compareCampaigns([{ record: { metadata: meta, spec: { ...spec, formatVersion: 2 } } }])
    expect(notes).toEqual([expect.stringContaining('A newer release wrote the record of digits')])
  })

  it('says what limits it', () => {
    const statistics = campaign({}, statisticsRound().spec, 'counts')
    const partial = recorded(campaign({}, {}, 'restarted'), [
      round(1, { partialTotals: true, metrics: { loss: 1 } }),
    ])
    expect(
      compareCampaigns([{ campaign: campaign(inStatus(12, 11)) }, { campaign: statistics }, partial]).notes,
    ).toEqual([
      'The tasks differ: Training, Statistics.',
      'The data sets or losses differ, so equal metric names may not measure the same thing.',
      'digits shows 2 of 12 rounds; no record has the earlier ones.',
      'digits has no byte counts and no start time, which only a CampaignRecord holds: its time counts from its creation.',
      'counts has not finished a round.',
      'restarted has no accuracy.',
      'The bytes of restarted are a lower bound: the hub did not count all rounds.',
    ])
  })
})

describe('CSV', () => {
  const comparison = compareCampaigns([recorded(campaign(), [round(1, { metrics: { r2: -0.25 } })])])
  const withSetting = (value: string): string => {
    const row =
      comparisonToCsv({ ...comparison, settings: [{ path: 'x', values: [value] }] }).split('\r\n')[1] ?? ''
    return row.slice(row.indexOf(',-0.25,') + 7)
  }

  it('has one row per round, in which a negative metric is a number', () => {
    expect(comparisonToCsv(comparison).split('\r\n')).toEqual([
      'namespace,campaign,uid,round,completedAt,seconds,bytes,totalBytes,updates,wanted,samples,evaluations,trainingLoss,baseVersion,metrics.r2',
      `city,digits,uid-digits,1,${at(10)},10,3000,3000,3,3,300,3,,,-0.25`,
      '',
    ])
  })

  it("appends a noised metric's error, and leaves a withheld count empty", () => {
    const noised = round(1, { metrics: { accuracy: 0.87 }, metricError: 0.03, samples: 0 })
    expect(comparisonToCsv(compareCampaigns([recorded(campaign(), [noised])]))).toMatch(
      /,metrics.accuracy,metricError\r\n.*,3,3,,3,,,0.87,0.03\r\n$/,
    )
  })

  it.each([
    ['=1+1', "'=1+1"],
    ['+1', '+1'],
    ['+A1', "'+A1"],
    ['-1+1', "'-1+1"],
    ['@SUM(A1)', "'@SUM(A1)"],
    ['\t=1', "' =1"],
    ['\r\n=1', "' =1"],
    ['＝1', "'＝1"],
    ['a;=1', `"a;'=1"`],
    ['a",=1', '"a"",=1"'],
    ['-1.5e-7', '-1.5e-7'],
    ['a-b', 'a-b'],
    ['\u001b[2J', String.raw`\u001b[2J`],
  ])('writes %j as %s', (value, cell) => {
    expect(withSetting(value)).toBe(cell)
  })
})

it('escapes what could control a terminal, and JSON keeps its value', () => {
  const text = 'a\u001b]0;b\u0007\u009b2J\u007f\u202e\u2028\r\nç日本'
  expect(sanitize(text)).toBe(String.raw`a\u001b]0;b\u0007\u009b2J\u007f\u202e\u2028 ` + 'ç日本')
  expect(toSafeJson({ text })).toMatch(/^[\n -~ç日本]+$/)
  expect(JSON.parse(toSafeJson({ text }))).toEqual({ text })
})

it('shows no best value of a campaign whose held-out samples changed, also after its deletion', () => {
  const source = recorded(campaign({ heldOutChangedIn: 2 }))
  const { metrics, notes } = compareCampaigns([source, { record: source.record }, recorded(campaign())])
  expect(metrics[0]?.values.map((value) => value?.best !== undefined)).toEqual([false, false, true])
  expect(notes.filter((note) => note.endsWith('so it has no best round.'))).toHaveLength(2)
})
