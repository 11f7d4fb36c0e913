// A published version as the source of an EdgeModel with the same manifest.
import { describe, expect, it } from 'vitest'

import { node, modelBytes, weight, x } from '../testdata/models.ts'
import { withAnomalyThreshold } from './anomaly-score.ts'
import { type PlannedData, listUnlearnedScales, prepareForServing, withLearnedScales } from './data.ts'

const model = modelBytes({
  inputs: [x('batch', 4)],
  initializers: { w: weight(4, 4) },
  nodes: [node('MatMul', ['x', 'w'], 'y')],
})
const flow = { name: 'flow', optional: true, substitute: 0, learnt: { scale: true, substitute: true } }
const heat = { name: 'heat', center: 20.1, width: 5 }
const mode = { name: 'mode', categories: ['auto', 'hand'], optional: true }
const columns = [flow, heat, mode]

function survey(file: Uint8Array, data: string, mean: number): Buffer {
  const statistics = { count: 50, mean, deviation: mean / 10, missing: 1 }
  return Buffer.from(withLearnedScales(file, data, [statistics, statistics, statistics], [statistics]))
}

describe.each<{ what: string; planned: PlannedData; unlearned: string[] }>([
  { what: 'an autoencoder', planned: { columns, reconstruct: true }, unlearned: ['column "flow"'] },
  {
    what: 'a regression',
    planned: { columns, labelScale: { learnt: true } },
    unlearned: ['column "flow"', 'the label'],
  },
])('$what', ({ planned, unlearned }) => {
  const data = JSON.stringify(planned)
  const first = prepareForServing(model, data)
  const published = Buffer.from(withAnomalyThreshold(survey(first, data, 100), 0.5))

  it('is admitted again unchanged, and keeps its scales in another survey', () => {
    const source = prepareForServing(published, data)
    expect(Buffer.from(source)).toEqual(published)
    expect(survey(source, data, 7)).toEqual(published)
  })

  it('learns its scales if the source is an untrained version 1', () => {
    expect(survey(prepareForServing(first, data), data, 7)).toEqual(survey(first, data, 7))
  })

  it('lists the scales that are not learned yet', () => {
    expect([first, published].map((file) => listUnlearnedScales(file, data))).toEqual([unlearned, []])
  })

  it.each([
    [[flow, { ...heat, center: 21 }, mode], 'column "heat" declares another scale'],
    [[flow, { name: 'heat' }, mode], 'column "heat" declares another scale'],
    [[{ name: 'flow', learnt: { scale: true } }, heat, mode], 'column "flow" declares another scale'],
    [[heat, flow, mode], /already scaled|takes an index/],
  ])('rejects other settings: %j', (others, message) => {
    const changed = JSON.stringify({ ...planned, columns: others })
    expect(() => prepareForServing(published, changed)).toThrow(message)
  })
})
