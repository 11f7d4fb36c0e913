// A sensor changes its operating point, and a scheduled retraining follows. Broker, collector, hub, operator, agent and
// training pods are real; objects are in memory.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { fileURLToPath } from 'node:url'
import { connectAsync } from 'mqtt'
import { pino } from 'pino'
import { expect, it } from 'vitest'
import { predictOutput } from '#cli/run/inference.ts'
import { startLocalCampaign } from '#cli/run/local-campaign.ts'
import { CLI_ENTRY } from '#cli/testing/entry.ts'
import { generateRows, noise, writeJob } from '#cli/testing/job-folder.ts'
import { argmax } from '#cli/testing/predict.ts'
import { getProfileDir, READINGS_DIR } from '#crds/device-profile/readings.ts'
import { minimalProfile } from '#crds/testing/manifests.ts'
import { createClock } from '#util/clock.ts'
import { COMPILE_CACHE_ENV } from '#util/process/testing/bundles.ts'
import { startBroker } from '#local/collectors/broker.ts'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { getDiskDir } from '#local/pods/nodes.ts'
import { prepareTwinsApi } from '#local/twins-api.ts'
import { edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { MLP, weight, x } from '#training/testdata/models.ts'

const OLD_ROWS = 850
const NEW_ROWS = 150
/** The blocks repeat with this period, so the test has the same ones on every day. */
const PERIOD_MS = 4 * 86_400_000

/** A pump that runs under a higher load vibrates more than a worn one did before. */
function measure(row: number): { load: number; vibration: number; worn: number } {
  const isNew = row >= OLD_ROWS
  const worn = Number(noise(row) < -0.2)
  const vibration = (isNew ? 5 : 2) + 1.5 * worn + 0.25 * noise(row, 1)
  return { load: (isNew ? 125 : 45) + 5 * noise(row, 2), vibration, worn }
}

async function writePlant(path: string): Promise<void> {
  const properties = ['load', 'vibration', 'worn'].map((name) => ({ name }))
  const columns = ['load', 'vibration'].map((name) => ({ name, scale: { type: 'Standard' } }))
  const mqtt = { address: 'mqtt://127.0.0.1', topic: 'pumps/{device}' }
  const sensors = [{ name: 'pumps', mqtt, timestamp: 'time', properties }]
  const datasets = [{ name: 'digits', sensor: 'pumps' }]
  const initializers = { w1: weight(2, 16), b1: weight(16), w2: weight(16, 2), b2: weight(2) }
  const optimizer = { type: 'Adam', learningRate: 0.02 }
  writeJob(path, {
    model: { ...MLP, initializers, inputs: [x('batch', 2)] },
    modelSpec: {
      inputs: [{ columns }],
      outputs: [{ column: 'worn' }],
      serving: { nodeSelector: { matchLabels: { site: 'north' } } },
    },
    rounds: {
      wear: {
        rounds: 2,
        completion: { minUpdates: 1 },
        training: { loss: { type: 'SoftmaxCrossEntropy' }, optimizer, epochs: 15 },
      },
    },
    row: measure,
    files: { '0.json': JSON.stringify(minimalProfile({ sensors, datasets })) },
  })
  for (const name of ['data/b', 'data/a/samples.csv']) await rm(join(path, name), { recursive: true })
}

async function startPlant(stack: AsyncDisposableStack) {
  const root = await mkdtemp(join(tmpdir(), 'tributary-retraining-'))
  stack.defer(() => rm(root, { recursive: true }))
  await writePlant(join(root, 'plant'))
  const folder = await readCampaignFolder(join(root, 'plant'))
  const broker = stack.adopt(await startBroker(0, () => undefined), (started) => started.close())
  const { PATH = '' } = process.env
  const runtime = {
    clock: createClock({ now: () => Date.now(), monotonic: () => performance.now() }),
    random: Math.random,
    log: pino({ level: 'silent' }),
    entry: CLI_ENTRY,
    fetch: () => Promise.reject(new Error('unexpected fetch')),
    program: [process.execPath, fileURLToPath(CLI_ENTRY), 'edge'],
    environment: { PATH, ...COMPILE_CACHE_ENV },
    userEnvironment: {},
  }
  const live = {
    collectors: { connect: 'none', broker: broker.url, secretsDir: root } as const,
    twinsApi: (await prepareTwinsApi(root, Date.now())).settings,
    collectorNodes: new Set(['a']),
    suspended: new Set(folder.rounds),
    afterLinking: () => Promise.resolve(),
  }
  const campaign = await startLocalCampaign(folder, root, runtime, { live })
  stack.defer(() => campaign.stop())
  await expect.poll(() => broker.countSensors()).toBe(1)
  const client = stack.adopt(await connectAsync(broker.url), (connected) => connected.endAsync())
  const readings = getProfileDir(READINGS_DIR, {
    namespace: 'default',
    name: folder.profiles[0]!.metadata.name,
  })
  const file = join(getDiskDir(join(root, 'devices'), 'a'), readings, 'pumps.sqlite')
  const startMs = (Math.floor(Date.now() / PERIOD_MS) - 1) * PERIOD_MS
  const publish = async (first: number, count: number): Promise<void> => {
    for (let row = first; row < first + count; row++)
      await client.publishAsync('pumps/p1', JSON.stringify({ time: startMs + 60_000 * row, ...measure(row) }))
    await expect.poll(() => countReadings(file)).toBe(first + count)
  }
  return { campaign, publish, model: folder.models[0]!.metadata }
}

function countReadings(file: string): unknown {
  using database = new DatabaseSync(file, { readOnly: true })
  return database.prepare('SELECT count(*) AS count FROM readings').get()?.['count']
}

it('learns the new operating point of a live sensor, and reports its true accuracy', async () => {
  await using stack = new AsyncDisposableStack()
  const { campaign, publish, model } = await startPlant(stack)
  const { client, caches, agents } = campaign
  const future = generateRows(measure, OLD_ROWS + NEW_ROWS, 400)
  const scoreWhenServed = async (version: string): Promise<number> => {
    const samples = future.map(({ load, vibration }) => [Number(load), Number(vibration)])
    const predict = () => predictOutput(agents.get('a')!, `default.${model.name}`, samples)
    await expect.poll(predict, { interval: 500 }).toMatchObject({ modelVersion: version })
    const { rows } = await predict()
    return rows.filter((scores, row) => argmax(scores) === future[row]!['worn']).length / rows.length
  }

  await publish(0, OLD_ROWS)
  await client.mergePatch(
    federatedRounds,
    { namespace: 'default', name: 'wear' },
    { spec: { suspend: false } },
  )
  expect(await scoreWhenServed('2')).toBeLessThan(0.8)

  await publish(OLD_ROWS, NEW_ROWS)
  const retraining = { federatedRoundRef: { name: 'wear' }, schedule: '@every 1s' }
  await client.mergePatch(edgeModels, model, { spec: { retraining } })
  const findCopy = () => caches.campaigns.list().find(({ metadata }) => metadata.name !== 'wear')
  await expect.poll(findCopy).toBeDefined()
  await client.mergePatch(edgeModels, model, { spec: { retraining: null } })
  const truth = await scoreWhenServed('3')
  await expect.poll(() => findCopy()?.status).toMatchObject({ phase: 'Completed', modelVersion: 'v3' })

  const { evaluation, conditions = [] } = findCopy()!.status!
  expect(truth).toBeGreaterThanOrEqual(0.9)
  expect(Math.abs(evaluation!.metrics['accuracy']! - truth)).toBeLessThanOrEqual(0.05)
  expect(conditions.filter(({ type }) => type === 'SplitRepresentative')).toEqual([])
})
