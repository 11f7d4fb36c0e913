// Sample weights in whole campaigns. Each node's weights are equal, so only the merge or the metrics could show them.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { beforeAll, expect, it } from 'vitest'
import { prepareSimulation } from './prepare.ts'
import { simulate } from './simulate.ts'
import { startCompiler } from './testing/compiler-cache.ts'
import { THREAD_ENTRY } from './testing/entry.ts'
import { writeTestFolder } from './testing/folder.ts'

const ALL = {
  rounds: 1,
  participants: { profiles: ['gateway'] },
  completion: { minUpdates: 3, deadlineSeconds: 300 },
}
const CLAIM = { epsilon: 8, delta: 1e-5, maxRounds: 3 }
/** Rows is absent, because its split hashes a row's weight too. The pod's rows-job.test.ts covers its weights. */
const CAMPAIGNS = {
  nodes: {
    ...ALL,
    aggregation: { clipping: { type: 'Fixed', fixed: { maximumNorm: 0.05 } } },
    privacy: { guarantee: { type: 'Nodes', ...CLAIM } },
  },
  plain: { ...ALL, survey: { minSamples: 2 } },
}

/** The weights are powers of two, which round nothing. */
async function run(weigh: (file: string, row: number) => number) {
  const folder = await mkdtemp(join(tmpdir(), 'tributary-simulation-'))
  try {
    writeTestFolder(folder, { rounds: CAMPAIGNS, data: { a: 30, b: 40, c: 50 }, test: 30, weigh })
    const runs = await simulate(await prepareSimulation(folder), {
      pool: { entry: THREAD_ENTRY, threads: 1 },
      startCompiler,
      log: pino({ level: 'silent' }),
      onRound: () => undefined,
      signal: new AbortController().signal,
    })
    expect(runs.map(({ round }) => round.status?.phase)).toEqual(['Completed', 'Completed'])
    return Object.fromEntries(runs.map(({ name, rounds }) => [name, rounds[0]]))
  } finally {
    await rm(folder, { recursive: true })
  }
}

let equal: Awaited<ReturnType<typeof run>>
let unequal: typeof equal
beforeAll(async () => {
  equal = await run(() => 2 ** 25)
  unequal = await run((file, row) => (file === 'a' || (file === 'test' && row < 5) ? 2 ** 35 : 2 ** 25))
}, 60_000)

it.each(Object.keys(CAMPAIGNS))('merges the nodes of campaign %s regardless of their weights', (name) => {
  expect(unequal[name]?.parameters).toMatch(/^sha256:/)
  expect(unequal[name]).toMatchObject({ parameters: equal[name]?.parameters, samples: equal[name]?.samples })
})

it('releases an unweighted metric under a guarantee', () => {
  expect(unequal['nodes']?.metrics).toEqual({ accuracy: equal['nodes']?.metrics['accuracy'] })
})

it("pools the nodes' metrics by weight without privacy, and weighs the test set", () => {
  expect(unequal['plain']?.metrics['loss']).not.toBeCloseTo(equal['plain']?.metrics['loss'] ?? NaN, 3)
  expect(unequal['plain']?.test?.['loss']).not.toBeCloseTo(equal['plain']?.test?.['loss'] ?? NaN, 3)
})
