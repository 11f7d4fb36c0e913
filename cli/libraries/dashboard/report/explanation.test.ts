import { expect, it } from 'vitest'
import { compareCampaigns } from '#insights/comparison/compare.ts'
import type { ComparedCampaign } from '#insights/comparison/comparison.ts'
import { campaign } from '#insights/testing/objects.ts'
import type { Explanation } from '#insights/verdict/explanation.ts'
import { VERDICT } from '#local/testing/kept-runs.ts'
import { EXPLANATION } from '../testing/explanation.ts'
import { renderExplanation } from './explanation.ts'

function render(explanation?: Explanation, confusion?: ComparedCampaign['confusion']): string {
  const [compared] = compareCampaigns([
    { campaign: campaign(), verdict: { ...VERDICT, explanation } },
  ]).campaigns
  return renderExplanation({ ...compared!, confusion })
}

const findAll = (text: string, pattern: RegExp) => [...text.matchAll(pattern)].map((match) => match[1])

it('adds nothing to a run without an explanation', () => {
  expect(render()).toBe('')
})

it.each([
  [
    [0.4, 0.1, -0.2],
    ['100.0%', '25.0%', '0%'],
  ],
  [
    [0, 0],
    ['0%', '0%'],
  ],
  [
    [-0.1, -0.2],
    ['0%', '0%'],
  ],
  [[], []],
])('draws the importances %j as the bars %j', (importances, widths) => {
  const ranked = importances.map((importance) => ({ name: 'a', importance, spread: 0 }))
  const html = render({ inputs: { ...EXPLANATION.inputs, ranked } })
  expect(findAll(html, /<rect width="(.*?)"/g)).toEqual(widths)
  expect(html).not.toContain('<details')
})

it('draws precision in steps above the prevalence, and the calibration around the diagonal', () => {
  const html = render({ twoClasses: EXPLANATION.twoClasses })
  expect(findAll(html, /points="(.*?)"/g)).toEqual([
    '60.0,10.0 130.0,10.0 130.0,52.0 270.0,52.0 270.0,136.0 340.0,136.0',
    '88.0,209.5 200.0,94.0 312.0,10.0',
  ])
  expect(findAll(html, /class="reference" d="(.*?)"/g)).toEqual([
    'M60.0 136.0L340.0 136.0',
    'M60.0 220.0L340.0 10.0',
  ])
})

it('omits a curve without points', () => {
  expect(render({ twoClasses: { ...EXPLANATION.twoClasses, precisionRecall: [], calibration: [] } })).toBe('')
})

it("prefers the campaign's own matrix, and says how many samples and nodes it covers", () => {
  const rows = [
    { label: 'a', predicted: [0, 0] },
    { label: 'b', predicted: [1, 4] },
  ]
  const html = render(EXPLANATION, { round: 7, coverage: { nodes: 2, eligible: 3 }, rows })
  expect(findAll(html, /Confusion matrix<\/h2><p>(.*?)\./g)).toEqual([
    'Round 7, on 5 samples of 2 of 3 eligible nodes',
  ])
  expect(html).not.toContain('NaN')
})

it('keeps the names in a table of coefficients as text', () => {
  const terms = [{ column: '<b>', category: '<i>', values: [0.5] }]
  const html = render({
    coefficients: { kind: 'LogOdds', outputs: ['<u>'], against: '<s>', intercepts: [-2], terms },
  })
  expect(findAll(html, /<td>(.*?)</g)).toEqual(['-2', '0.5'])
  expect(html).not.toMatch(/<[bius]>/)
})
