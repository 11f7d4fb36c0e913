import { mkdtempDisposable } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, it, vi } from 'vitest'
import { CRYPTOGRAPHY, type Cryptography } from '#federation/privacy/masking/cryptography.ts'
import { prepareSimulation } from '../prepare.ts'
import { simulate } from '../simulate.ts'
import { startCompiler } from '../testing/compiler-cache.ts'
import { THREAD_ENTRY } from '../testing/entry.ts'
import { UNCLIPPED, writeTestFolder } from '../testing/folder.ts'

/** With this seed, a device goes offline during its upload in each of the campaigns tested below. */
const FLEET = `devices: 8
data: { file: samples.csv }
secondsPerStep: { median: 2, spread: 4 }
offline: { share: 0.25, seconds: 60 }
seed: 4`

const ROUND = {
  rounds: 6,
  participants: { profiles: ['gateway'] },
  completion: { minUpdates: 3, deadlineSeconds: 300 },
}

async function run(folder: string, cryptography?: Cryptography) {
  const options = {
    pool: { entry: THREAD_ENTRY, threads: 1 },
    startCompiler,
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    signal: new AbortController().signal,
    buildsModel: true,
    cryptography,
  }
  const [result] = await simulate(await prepareSimulation(folder), options)
  return result
}

it.each([
  {
    name: 'a network',
    spec: {
      ...UNCLIPPED,
      aggregation: { maxSamples: 100 },
      privacy: { secureAggregation: { minMembers: 3 } },
    },
    bytesPerSecond: 20,
  },
  {
    name: 'trees',
    spec: {
      trainer: { type: 'Trees', trees: { depth: 2 } },
      training: { loss: { type: 'SoftmaxCrossEntropy' } },
    },
    bytesPerSecond: 1000,
  },
])(
  'gives $name the same model, bytes, times and dropouts as real masks',
  async ({ spec, bytesPerSecond }) => {
    await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-simulation-'))
    writeTestFolder(folder.path, {
      rounds: { masked: { ...ROUND, ...spec } },
      data: 480,
      inputs: [{ columns: ['a', 'b', 'c'].map((name) => ({ name })) }],
      outputs: [{ classes: ['0', '1'] }],
      fleet: `${FLEET}\nbytesPerSecond: { median: ${bytesPerSecond}, spread: 3 }`,
    })
    const recoverMasks = vi.fn(CRYPTOGRAPHY.recoverMasks)
    const real = await run(folder.path, { ...CRYPTOGRAPHY, recoverMasks })
    // Some members left after they had sent their shares, so the hub had to remove their masks.
    const lost = recoverMasks.mock.calls.map(([{ sharers, survivors }]) => sharers.length - survivors.length)
    expect(Math.max(...lost)).toBeGreaterThan(0)
    expect(real?.final?.model).toBeDefined()
    expect(await run(folder.path)).toEqual(real)
  },
)
