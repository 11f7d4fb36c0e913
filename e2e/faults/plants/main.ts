// `make faults T=e2e/faults/plants`: three plants train a model on their sensor readings, and its predictions drive
// their actuators. Then the data of one plant drifts while that plant is cut off from the hub.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { type Progress, step } from '#build/common/progress.ts'
import { type Row, row } from '#build/report/rows.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { defaultTopology } from '#e2e/cluster/topology.ts'
import { getModel, waitForCompletion, waitForRollout } from '#e2e/product/campaign-status.ts'
import { hubAddress } from '#e2e/product/install.ts'
import { eventually, runCli } from '#e2e/sites/center.ts'
import { WARD_MODEL, WARD_TRAINING, toModelFile } from '#e2e/sites/manifests.ts'
import { centerProfile, wearCampaign, wearModel } from '#e2e/sites/plant.ts'
import { sum } from '#util/sum.ts'
import { Rng } from '../ledger/rng.ts'
import { runOnCluster } from '../on-cluster.ts'
import { countWrongRows, listMatches, measureAccuracy } from './compare.ts'
import { type PumpReading, drawState } from './plant.ts'
import {
  type ChartSite,
  LABELS,
  type PlantSite,
  applyAll,
  startChartSite,
  startProcessSite,
} from './sites.ts'

const MODEL = { namespace: 'default', name: 'wear' }
/** Agents measure drift in periods. Each period needs at least this duration and this many predictions. */
const PERIOD = { seconds: 60, predictions: 1000 }
const SOAK_SECONDS = 10
const TIMEOUT_MS = 300_000
const atMost = (name: string, value: number, unit: string, others = {}): Row =>
  row({ name, value, goal: 0, direction: 'atMost', unit, ...others })
const isCommanded = ({ commands }: PumpReading): boolean => commands.length > 0
/** Returns the time of the first `fails` command. It marks the switch, as the untrained version predicts only `ok`. */
const findSwitchMs = ({ readings }: PlantSite): number =>
  readings.find(({ commands }) => commands.includes('fails'))?.timeMs ?? NaN

function listManifests(nodesPercent: number): object[] {
  const selection = { includeSites: true, nodeSelector: { matchLabels: LABELS } }
  const later = { dataset: 'orders', withinSeconds: 1, label: 'fails', otherwise: 'ok' }
  const steps = [
    { nodes: 1, minReadySeconds: SOAK_SECONDS },
    { nodes: '100%', minReadySeconds: 0 },
  ]
  return [
    toModelFile('zeros', WARD_MODEL),
    centerProfile(selection),
    wearModel('zeros', undefined, {
      outputs: [{ classes: ['ok', 'fails'], later }],
      serving: selection,
      rollout: { includeSites: true, steps, gates: [{ metric: 'errorRate', atMost: 0.05 }] },
      retraining: {
        federatedRoundRef: { name: 'learn' },
        drift: { nodesPercent, periodSeconds: PERIOD.seconds },
      },
    }),
  ]
}

/** Waits for at least `count` commands and `seconds` seconds, both from `sinceMs`. Returns that period's readings. */
function awaitCommands(
  { readings }: PlantSite,
  sinceMs: number,
  count: number,
  seconds = 0,
): Promise<PumpReading[]> {
  return eventually(`${count} commands`, () => {
    const since = readings.filter(({ timeMs }) => timeMs >= sinceMs)
    const commanded = since.filter(isCommanded)
    const isDone = commanded.length >= count && (commanded.at(-1)?.timeMs ?? 0) >= sinceMs + seconds * 1000
    // Omit the newest readings, whose commands may still be on their way. Commands can arrive out of order.
    return Promise.resolve(isDone && since.slice(0, since.findLastIndex(isCommanded) - 25))
  })
}

async function compareCommands(
  when: string,
  sites: readonly PlantSite[],
  sinceMs = Date.now(),
): Promise<Row> {
  const compare = async (site: PlantSite) => listMatches(site, await awaitCommands(site, sinceMs, 250))
  const matches = (await Promise.all(sites.map(compare))).flat()
  const count = (wanted: boolean | undefined) => matches.filter((each) => each === wanted).length
  const note = `${count(true)} equal; ${count(undefined)} readings without a command`
  return atMost(`commands that differ from the agent's prediction ${when}`, count(false), 'commands', {
    note,
  })
}

async function trainAndRollOut(cluster: Cluster, sites: readonly PlantSite[]): Promise<Row[]> {
  await applyAll(cluster, MODEL.namespace, [...sites.map(({ manifest }) => manifest), ...listManifests(30)])
  await Promise.all(sites.map((site) => awaitCommands(site, Date.now(), 1)))
  const training = { ...WARD_TRAINING, epochs: 3 }
  await applyAll(cluster, MODEL.namespace, [wearCampaign('learn', sites.length, { rounds: 6, training })])
  await waitForCompletion(cluster, { ...MODEL, name: 'learn' }, TIMEOUT_MS)
  await waitForRollout(cluster, MODEL, TIMEOUT_MS, 'v2')
  const compared = await compareCommands('after the rollout', sites)
  const [firstMs = NaN, secondMs = NaN] = sites.map(findSwitchMs).sort((one, other) => one - other)
  const name = 'time for which only the canary commands with the trained version'
  const note = `minReadySeconds is ${SOAK_SECONDS}`
  return [
    row({ name, value: (secondMs - firstMs) / 1000, unit: 's', goal: SOAK_SECONDS / 2, note }),
    compared,
  ]
}

function measurePause(when: string, { arrivalsMs }: PlantSite, sinceMs: number): Row {
  const times = arrivalsMs.filter((timeMs) => timeMs >= sinceMs)
  const pauseMs = Math.max(...times.map((timeMs, index) => timeMs - (times[index - 1] ?? sinceMs)))
  return atMost(`longest pause of the commands ${when}`, pauseMs / 1000, 's', { goal: 60 })
}

async function upgradeInFirstPeriod(site: ChartSite): Promise<Row> {
  const sinceMs = Date.now()
  await site.upgrade()
  await awaitCommands(site, Date.now(), 1)
  await awaitCommands(site, findSwitchMs(site), PERIOD.predictions, PERIOD.seconds)
  return measurePause('in a Helm upgrade', site, sinceMs)
}

async function driftOffline(cluster: Cluster, site: ChartSite): Promise<Row[]> {
  const readRetraining = async () => (await getModel(cluster, MODEL))?.status?.retraining
  await site.setCut(true)
  const cutMs = Date.now()
  await site.restart()
  const shiftMs = Date.now()
  site.shift()
  await awaitCommands(site, shiftMs, PERIOD.predictions, PERIOD.seconds)
  // The test's own inference requests would count toward drift, so send them only after the drift period.
  const compared = await compareCommands('while cut off', [site], shiftMs)
  const rng = new Rng('fresh')
  const fresh = Array.from({ length: 1000 }, () => drawState(rng, true))
  const before = await measureAccuracy(site, fresh)
  if ((await readRetraining())?.last) throw new Error('a retraining started before the link returned')
  const pause = measurePause('while cut off and restarted', site, cutMs)
  await site.setCut(false)
  const returnMs = Date.now()
  const copy = await eventually('a retraining', async () => (await readRetraining())?.last)
  const waitSeconds = (Date.now() - returnMs) / 1000
  // From now on, retrain only if all sites drift. Otherwise this site could start a second retraining before it has v3.
  await applyAll(cluster, MODEL.namespace, listManifests(100))
  await waitForCompletion(cluster, { ...MODEL, name: copy.federatedRound ?? '' }, TIMEOUT_MS)
  await waitForRollout(cluster, MODEL, TIMEOUT_MS, 'v3')
  const after = await measureAccuracy(site, fresh)
  const note = `${after.toFixed(1)} % against ${before.toFixed(1)} %`
  return [
    pause,
    compared,
    atMost('time from the return of the link to a retraining', waitSeconds, 's', {
      goal: 180,
      note: copy.message,
    }),
    row({
      name: 'balanced accuracy gained on fresh shifted readings',
      value: after - before,
      unit: 'points',
      goal: 10,
      note,
    }),
  ]
}

async function runPlants(cluster: Cluster, progress: Progress): Promise<{ rows: Row[] }> {
  await using stack = new AsyncDisposableStack()
  const folder = await mkdtemp(join(tmpdir(), 'tributary-plants-'))
  // Retry the removal, because the child processes of a killed site may still be saving their state.
  stack.defer(() => rm(folder, { recursive: true, maxRetries: 10, retryDelay: 500 }))
  const trust = (await runCli('keys', 'fingerprint', `--kubeconfig=${cluster.kubeconfig}`)).trim()
  const setup = { cluster, center: { hub: hubAddress(cluster), trust }, folder, stack }
  const north = await step(progress, "install the site's chart", () => startChartSite('north', setup))
  const sites = [north, await startProcessSite('east', setup), await startProcessSite('south', setup)]
  for (const site of sites) await site.start()
  const rows = await step(progress, 'train and roll out', () => trainAndRollOut(cluster, sites))
  rows.push(await step(progress, 'upgrade the chart', () => upgradeInFirstPeriod(north)))
  rows.push(
    ...(await step(progress, 'drift without the hub, and retrain', () => driftOffline(cluster, north))),
  )
  rows.push(await compareCommands('after the retraining', sites))
  for (const site of sites) site.stop()
  const countWrong = () => sum(sites.map(countWrongRows))
  // Give the sites time to store the last readings. Ignore a timeout, because the report below counts lost readings.
  await eventually('the last readings', () => Promise.resolve(countWrong() === 0)).catch(() => undefined)
  const note = `${sum(sites.map(({ readings }) => readings.length))} readings`
  return {
    rows: [...rows, atMost('readings lost, changed or stored twice', countWrong(), 'readings', { note })],
  }
}

await runOnCluster(
  { name: 'plants', topology: { ...defaultTopology, nodes: defaultTopology.nodes.slice(0, 2) } },
  runPlants,
)
