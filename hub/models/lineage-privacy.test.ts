import { describe, expect, it } from 'vitest'
import {
  MAX_DATASETS,
  MAX_UNPROTECTED,
  type PrivacySummary,
  summarizePrivacy,
  VersionPrivacy,
} from '#federation/artifact/privacy.ts'
import { describeUnit } from '#federation/privacy/unit.ts'
import { composePrivacy, findPrivacyOfFile, type Lineage, type Spending } from './lineage-privacy.ts'

type Version = Lineage['lineage'][number]

const nodes = (noiseMultiplier: number, rounds: number, dataset = 'scans'): Spending => ({
  dataset,
  rounds,
  delta: 1e-6,
  mechanism: { type: 'Nodes', noiseMultiplier },
})
const rows: Spending = {
  dataset: 'scans',
  rounds: 25,
  delta: 1e-6,
  mechanism: {
    type: 'Rows',
    noiseMultiplier: 1,
    samplingRate: 0.0032,
    stepsPerRound: 125,
    evaluationNoiseMultiplier: 1000,
  },
}

/** Starts with the untrained version 1. Each version's digest is its number. */
class History implements Lineage {
  readonly key = 'city/traffic'
  lineage: Version[] = [{ version: 1, digest: '1', parentDigest: '', campaign: '' }]
  #latest = 1

  train(spending: Spending | undefined, from = this.#latest): VersionPrivacy | undefined {
    const base = { version: from, digest: String(from) }
    const privacy = composePrivacy(this, { version: this.#latest + 1, base, spending })
    this.add({ parentDigest: base.digest, campaign: 'uid', privacy })
    return privacy
  }

  add(fields: Partial<Version> = {}): number {
    const version = (this.#latest += 1)
    this.lineage.push({ version, digest: String(version), parentDigest: '', campaign: '', ...fields })
    return version
  }
}

const listMarks = (privacy: PrivacySummary | undefined): string[] | undefined =>
  privacy?.unprotected?.map(({ version, reason }) => `${version} ${reason}`)

// The epsilons are those of dp-accounting 0.6.0 at the same orders.
describe('guarantees', () => {
  it('are absent in a lineage that never had one', () => {
    const history = new History()
    expect([history.train(undefined), history.train(undefined)]).toEqual([undefined, undefined])
  })

  it('compose over the ancestors, for each data set', () => {
    const history = new History()
    expect(history.train(nodes(4, 20))?.guarantees[0]?.epsilon).toBeCloseTo(5.953375, 5)
    history.train(nodes(4, 30, 'photos'))
    const privacy = VersionPrivacy.parse(history.train(nodes(6, 40)))
    expect(privacy.guarantees).toMatchObject([
      { dataset: 'photos', protects: 'Nodes', rounds: 30, epsilon: expect.closeTo(7.515875, 5) as number },
      { dataset: 'scans', protects: 'Nodes', rounds: 60, epsilon: expect.closeTo(8.577612, 5) as number },
    ])
    expect(privacy.unprotected).toBeUndefined()
  })

  it('leave out versions that are no ancestors, as after a rollback', () => {
    const history = new History()
    history.train(nodes(4, 20))
    history.train(undefined)
    const privacy = history.train(nodes(6, 40), 2)
    expect([privacy?.guarantees[0]?.rounds, listMarks(privacy)]).toEqual([60, undefined])
  })

  it.each([
    ['Rows, then Nodes', rows, nodes(12, 20)],
    ['Nodes, then Rows', nodes(12, 20), rows],
  ])('protect only rows after %s, where the noise of Nodes counts half', (_name, first, second) => {
    const history = new History()
    history.train(first)
    const [guarantee] = history.train(second)?.guarantees ?? []
    expect(guarantee).toMatchObject({ protects: 'Rows', epsilon: expect.closeTo(3.970022, 5) as number })
  })

  it('use the smallest delta', () => {
    const history = new History()
    history.train({ ...nodes(8, 20), delta: 1e-10 })
    const [guarantee] = history.train(nodes(8, 20))?.guarantees ?? []
    expect(guarantee).toMatchObject({ delta: 1e-10, epsilon: expect.closeTo(5.298295, 5) as number })
  })

  it('need only the parent, as after a recovery from the nodes', () => {
    const history = new History()
    history.train(undefined)
    history.train(nodes(4, 20))
    history.lineage = history.lineage.slice(-1)
    const privacy = history.train(nodes(6, 40))
    expect([privacy?.guarantees[0]?.rounds, listMarks(privacy)]).toEqual([60, ['2 Trained']])
  })

  it('are found for a file that is imported again', () => {
    const history = new History()
    const privacy = history.train(nodes(4, 20))
    expect([findPrivacyOfFile(history, '2'), findPrivacyOfFile(history, '1')]).toEqual([privacy, undefined])
  })
})

describe('unprotected ancestors', () => {
  it.each<[string, (history: History) => unknown, string[] | undefined]>([
    [
      'training without a guarantee',
      (history) => [history.train(undefined), history.train(undefined)],
      ['3 Trained', '2 Trained'],
    ],
    ['a promoted version without one', (history) => history.add({ parentDigest: 'other' }), ['2 Trained']],
    ['an import after training', (history) => [history.train(nodes(4, 20)), history.add()], ['3 Imported']],
    ['a corrected file before any training', (history) => history.add(), undefined],
    [
      'an import whose predecessors are lost',
      (history) => [history.add(), history.lineage.shift()],
      ['2 Imported'],
    ],
    ['a lost base', (history) => history.lineage.pop(), ['1 Unknown']],
  ])('after %s', (_name, prepare, marks) => {
    const history = new History()
    prepare(history)
    expect(listMarks(history.train(nodes(4, 20)))).toEqual(marks)
  })

  it('include the version itself, which still carries the earlier guarantee', () => {
    const history = new History()
    history.train(nodes(4, 20))
    const privacy = history.train(undefined)
    expect([privacy?.guarantees[0]?.rounds, listMarks(privacy)]).toEqual([20, ['3 Trained']])
  })

  it('include a version that an older hub trained from a protected one', () => {
    const history = new History()
    history.train(nodes(4, 20))
    history.add({ parentDigest: '2', campaign: 'uid' })
    const privacy = history.train(nodes(6, 40))
    expect([privacy?.guarantees[0]?.rounds, listMarks(privacy)]).toEqual([60, ['3 Trained']])
  })

  it('say so if the list of data sets overflows, and stay within their own limit', () => {
    const history = new History()
    const all = Array.from({ length: MAX_DATASETS + 10 }, (_, index) =>
      history.train(nodes(4, 1, `set-${index}`)),
    )
    const last = VersionPrivacy.parse(all.at(-1))
    expect(last.unprotected?.map(({ reason }) => reason)).toEqual(new Array(MAX_UNPROTECTED).fill('Unknown'))
  })
})

describe('groups', () => {
  const by = (...groupBy: string[]): Spending => ({ ...rows, groupBy })

  function trainAll(spendings: (Spending | undefined)[]): PrivacySummary {
    const history = new History()
    return summarizePrivacy(VersionPrivacy.parse(spendings.map((each) => history.train(each)).at(-1)))
  }

  it.each<[string, (Spending | undefined)[], string[], string[]?]>([
    ['one campaign', [by('id')], ['Groups by id: 25']],
    ['the same columns', [by('id', 'ward'), by('ward', 'id')], ['Groups by id and ward: 50']],
    ['nodes', [nodes(4, 1), by('id'), nodes(4, 2)], ['Groups by id: 28']],
    ['rows of another data set', [{ ...rows, dataset: 'b' }, by('id')], ['Rows: 25', 'Groups by id: 25']],
    ['rows before', [rows, by('id'), by('id')], ['Rows: 25', 'Groups by id: 50'], ['3 OtherUnit']],
    ['rows after', [by('id'), rows, nodes(4, 1)], ['Rows: 26', 'Groups by id: 26'], ['3 OtherUnit']],
    ['another column', [by('id'), by('visit')], ['Groups by id: 25', 'Groups by visit: 25'], ['3 OtherUnit']],
    ['no guarantee', [by('id'), undefined], ['Groups by id: 25'], ['3 Trained']],
  ])('add up only what covers the unit, with %s', (_, spendings, guarantees, marks) => {
    const summary = trainAll(spendings)
    const listed = summary.guarantees.map((each) => `${describeUnit(each)}: ${each.rounds}`)
    expect(listed).toEqual(guarantees)
    expect(listMarks(summary)?.slice(-1)).toEqual(marks)
  })

  it('pay for rounds under Nodes what a row pays', () => {
    const [ofGroups, ofRows] = [by('id'), rows].map(
      (spending) => trainAll([nodes(4, 3), spending, nodes(5, 2)]).guarantees[0]?.epsilon,
    )
    expect(ofGroups).toBe(ofRows)
  })
})
