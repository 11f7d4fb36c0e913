// Compares a plant's readings with what its site has stored, and the commands it received with the site's predictions.
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import type { PumpReading, PumpState } from './plant.ts'
import type { PlantSite } from './sites.ts'

/** Samples per inference request. The request's body must fit into one command-line argument of curl. */
const BATCH_SIZE = 1000

export async function predict(site: PlantSite, states: readonly PumpState[]): Promise<string[]> {
  if (states.length === 0) return []
  const data = states.slice(0, BATCH_SIZE).map(({ heat, noise }) => [heat, noise])
  const inputs = [{ name: 'x', shape: [data.length, 2], datatype: 'FP32', data }]
  const text = await site.post(
    '/v2/models/default.wear/infer',
    JSON.stringify({ inputs, outputs: [{ name: 'predict' }] }),
  )
  const classes = (JSON.parse(text) as { outputs?: { data: string[] }[] }).outputs?.[0]?.data
  if (!classes) throw new Error(`the agent answered ${text}`)
  return [...classes, ...(await predict(site, states.slice(BATCH_SIZE)))]
}

/** For each reading: true if its only command is the predicted class, undefined if it has no command, else false. */
export async function listMatches(
  site: PlantSite,
  readings: readonly PumpReading[],
): Promise<(boolean | undefined)[]> {
  const classes = await predict(site, readings)
  if (new Set(classes).size < 2) throw new Error('the model gives all readings the same class')
  return readings.map(({ commands }, index) =>
    commands.length > 0 ? commands.join() === classes[index] : undefined,
  )
}

/** Returns the balanced accuracy in percent. Plain accuracy would give 75 % to a model that always answers `ok`. */
export async function measureAccuracy(site: PlantSite, states: readonly PumpState[]): Promise<number> {
  const classes = await predict(site, states)
  const measureRecall = (outcome: string): number => {
    const answers = classes.filter((_, index) => states[index]?.outcome === outcome)
    return answers.filter((answer) => answer === outcome).length / answers.length
  }
  return 50 * (measureRecall('ok') + measureRecall('fails'))
}

/** Counts the published readings that the database lacks, and its rows that are repeated or were never published. */
export function countWrongRows({ readingsFolder, readings }: PlantSite): number {
  using database = new DatabaseSync(join(readingsFolder, 'pumps.sqlite'), { readOnly: true, timeout: 10_000 })
  const rows = database.prepare('SELECT time, device, heat, noise FROM readings').all()
  const stored = new Set(rows.map((row) => Object.values(row).join()))
  const found = readings.filter(({ timeMs, device, heat, noise }) =>
    stored.has([timeMs, device, heat, noise].join()),
  )
  return readings.length + rows.length - 2 * found.length
}
