import { mkdtempDisposableSync, readFileSync, rmSync, symlinkSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import * as fc from 'fast-check'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { startTestCompiler } from '#hub/testing/compiler.ts'
import { InvalidFolderError } from '#local/folder/errors.ts'
import { prepareSimulation } from '#simulation/prepare.ts'
import { simulate } from '#simulation/simulate.ts'
import { THREAD_ENTRY } from '#simulation/testing/entry.ts'
import { checkFolder } from './folder.ts'
import { HARMFUL, HARMLESS, type MutationName, writeMutated } from './testing/mutations.ts'

const NOW = Date.parse('2030-01-01T00:00:00Z')
const harmless = Object.keys(HARMLESS) as MutationName[]
const harmful = Object.keys(HARMFUL) as MutationName[]

function createFolder(names: readonly MutationName[]) {
  const dir = mkdtempDisposableSync(join(tmpdir(), 'tributary-check-'))
  writeMutated(dir.path, names)
  return dir
}

it.each([...harmless, ...harmful])('knows whether a folder starts with %s', async (name) => {
  using folder = createFolder([name])
  const { wouldStart, findings } = await checkFolder(folder.path, NOW)
  expect(wouldStart, JSON.stringify(findings)).toBe(name in HARMLESS)
})

it.each<[MutationName, string, string, RegExp]>([
  ['a misspelled model', 'round.yaml', 'name: waer', /did you mean wear\?$/],
  ['a misspelled column', 'model.yaml', '- name: sped', /^a, b, c: DatasetMismatch: .*did you mean speed\?$/],
  ['a misspelled label', 'profile.yaml', '- wron', /did you mean worn\?$/],
  ['a misspelled file', 'profile.yaml', 'hostPath: /srv/row.csv', /did you mean rows\.csv\?$/],
  [
    'a quorum above the nodes',
    'round.yaml',
    'minUpdates: 4',
    /3 of 3 matching nodes can train, a round needs 4; lower/,
  ],
  ['a loss for numbers with classes', 'profile.yaml', 'hostPath: /srv/rows.csv', /to SoftmaxCrossEntropy$/],
  ['two outputs', 'round.yaml', 'training:', /output/],
  ['one node with another header', 'model.yaml', '- name: speed', /^a: DatasetMismatch: /],
])('points at the line and explains %s', async (name, wantedFile, wantedLine, message) => {
  using folder = createFolder([name])
  const [{ file = '', line = 0, ...finding } = {}] = (await checkFolder(folder.path, NOW)).findings
  expect([basename(file), readFileSync(file, 'utf8').split('\n')[line - 1]?.trim()]).toEqual([
    wantedFile,
    wantedLine,
  ])
  expect(finding).toMatchObject({ message: expect.stringMatching(message) as string })
})

it.each([
  ['data/a/rows.csv', /it is a link to \/moved\.csv, so/],
  ['test.csv', /^test\.csv: not used as the test set; it is a broken symbolic link/],
])('explains a broken link at %s', async (path, message) => {
  using folder = createFolder([])
  rmSync(join(folder.path, path), { force: true })
  symlinkSync('/moved.csv', join(folder.path, path))
  expect((await checkFolder(folder.path, NOW)).findings[0]?.message).toMatch(message)
})

/** A simulation runs the real operator, hub and training code. */
async function finishesFirstRound(folder: string): Promise<boolean> {
  try {
    const [result] = await simulate(await prepareSimulation(folder), {
      pool: { entry: THREAD_ENTRY, threads: 1 },
      startCompiler: (dir) => startTestCompiler({ folder: dir }),
      log: pino({ level: 'silent' }),
      onRound: () => undefined,
      signal: new AbortController().signal,
    })
    return result?.rounds.length === 1
  } catch {
    return false
  }
}

it('passes exactly the folders whose first round succeeds', { timeout: 300_000 }, async () => {
  const mutations = fc.tuple(
    fc.shuffledSubarray(harmless, { maxLength: 4 }),
    fc.subarray(harmful, { maxLength: 1 }),
  )
  const property = fc.property(mutations, async ([first, second]) => {
    using folder = createFolder([...second, ...first])
    // `check` has rejected invalid manifests before it gets to the folder.
    const report = await checkFolder(folder.path, NOW).catch((error: unknown) => {
      if (error instanceof InvalidFolderError) return { wouldStart: false }
      throw error
    })
    expect(await finishesFirstRound(folder.path), JSON.stringify(report)).toBe(report.wouldStart)
  })
  await fc.assert(property, { numRuns: 8 })
})
