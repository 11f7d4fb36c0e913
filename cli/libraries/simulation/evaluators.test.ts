import { mkdtempDisposableSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { minimalProfile } from '#crds/testing/manifests.ts'
import { prepareSimulation } from './prepare.ts'
import { formatResultsCsv } from './report/report.ts'
import { simulate } from './simulate.ts'
import { startCompiler } from './testing/compiler-cache.ts'
import { THREAD_ENTRY } from './testing/entry.ts'
import { type TestFolder, writeTestFolder } from './testing/folder.ts'

const evaluators = { profiles: ['center'] }
const FLEET = 'devices: 4\ndata: { split: { type: Even } }\nsecondsPerStep: { median: 1, spread: 4 }'

/** With `matchLabels`, the folder has the evaluators' profile. */
async function simulateFolder(parts: TestFolder, matchLabels?: object) {
  using dir = mkdtempDisposableSync(join(tmpdir(), 'tributary-test-'))
  writeTestFolder(dir.path, parts)
  const datasets = [{ name: 'digits', hostPath: '/srv/samples.csv', labelColumns: ['label'] }]
  const center = minimalProfile({ nodeSelector: { matchLabels }, datasets }, 'center')
  if (matchLabels) writeFileSync(join(dir.path, 'center.json'), JSON.stringify(center))
  return await simulate(await prepareSimulation(dir.path), {
    pool: { entry: THREAD_ENTRY, threads: 1 },
    startCompiler,
    log: pino({ level: 'silent' }),
    onRound: () => undefined,
    signal: new AbortController().signal,
  })
}

it('gives an evaluator no part of the split data, whether it is the test set or a directory in data/', async () => {
  const data = { a: 40, b: 40 }
  const shared = { fleet: FLEET, test: 30, rounds: { fit: { evaluators } } }
  const [plain] = await simulateFolder({ ...shared, data, rounds: { fit: {} } })
  const [tested] = await simulateFolder({ ...shared, data }, { role: 'center' })
  const [named] = await simulateFolder(
    { ...shared, data: { ...data, rig: 50 } },
    { 'kubernetes.io/hostname': 'rig' },
  )
  const [first, ...others] = [plain, tested, named].map((run) =>
    run?.rounds.map(({ parameters, devices }) => ({ parameters, devices })),
  )
  expect(others).toEqual([first, first])
  expect(named?.rounds.map((round) => round.evaluators?.samples)).toEqual([50, 50, 50])
  expect(tested?.rounds.map((round) => round.evaluators?.metrics)).toEqual(
    plain?.rounds.map(({ test }) => test),
  )
  expect(formatResultsCsv(tested ? [tested] : [])).toMatch(/^campaign,.*,evaluators loss/)
})

it('scores the merged models of a masked campaign with a guarantee exactly', async () => {
  const privacy = {
    secureAggregation: { minMembers: 3 },
    guarantee: { type: 'Rows', epsilon: 8, delta: 1e-5, maxRounds: 3, rows: { samplingRate: 0.5 } },
  }
  const fit = {
    privacy,
    participants: { profiles: ['gateway'] },
    evaluation: { split: 'Random' },
    completion: { minUpdates: 3 },
    evaluators: { ...evaluators, unprotected: true },
  }
  const [run] = await simulateFolder(
    { data: { a: 60, b: 60, c: 60 }, test: 30, rounds: { fit } },
    { role: 'center' },
  )
  expect(run?.round.status).toMatchObject({ phase: 'Completed', evaluators: { samples: 30 } })
  expect(run?.rounds.map((round) => round.evaluators?.metrics['loss'])).toEqual(
    run?.rounds.map(({ test }) => test?.['loss']),
  )
})
