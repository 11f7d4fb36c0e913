// Tests the path from a reading to a command, with a real center, site and broker. One pump is always hot and the other
// cold, so their commands change only if the model's version does. The tests build on each other.
import { writeFile } from 'node:fs/promises'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { findCondition } from '#crds/common/find-condition.ts'
import { deviceProfiles, edgeModels, federatedRounds, sites } from '#operator/runtime/custom-resources.ts'
import { floatTensor } from '#training/graph/graph.ts'
import { filled, modelBytes, node, x } from '#training/testdata/models.ts'
import { type Center, eventually, startCenter } from './center.ts'
import { WARD_MODEL, toModelFile } from './manifests.ts'
import {
  HALL,
  PUMPS,
  type Plant,
  centerProfile,
  ownerProfile,
  startPlant,
  wearCampaign,
  wearModel,
} from './plant.ts'
import { type TestSite, startSite } from './site.ts'
import { type Wiretap, startWiretap } from './wiretap.ts'

const namespace = 'default'
const [HOT, COLD] = PUMPS
const HEAT = { [HOT]: 1.7183592, [COLD]: -1.3940716 }
const OBEYED = { [HOT]: ['slow'], [COLD]: ['run'] }
const ALWAYS_SECOND = modelBytes({
  inputs: [x('batch', 2)],
  nodes: [node('Gemm', ['x', 'w', 'b'], 'y')],
  initializers: { w: filled(0, 2, 2), b: floatTensor([0, 9], [2]) },
})
const stack = new AsyncDisposableStack()
let center: Center
let plant: Plant
let tap: Wiretap
let site: TestSite
let firstId: string

const showStatus = (text: string) =>
  eventually(text, async () => {
    const { collection = [], problems = [] } = (await site.readStatus()) ?? {}
    if ([...collection, ...problems].some((line) => line.includes(text))) return true
    throw new Error([...collection, ...problems].join('\n'))
  })

/** Returns the distinct payloads that each pump has received since the command with index `from`. */
const listPayloads = (from: number) =>
  Object.fromEntries(
    PUMPS.map((pump) => [
      pump,
      [...new Set(plant.commands.slice(from).flatMap((each) => (each.pump === pump ? each.payload : [])))],
    ]),
  )

const reachCommands = (hot: string, cold: string) =>
  eventually(`the commands ${hot} and ${cold}`, () => {
    const last = (pump: string) => plant.commands.findLast((each) => each.pump === pump)?.payload
    return Promise.resolve(last(HOT) === hot && last(COLD) === cold && plant.commands.length)
  })

/** Commands repeat every second, so waiting for 12 more gives the site several seconds to send a wrong one. */
const awaitMoreCommands = (count = plant.commands.length + 12) =>
  eventually('more commands', () => Promise.resolve(plant.commands.length >= count))

async function accept(text: string): Promise<string> {
  const { id } = await eventually(text, async () =>
    (await site.readStatus())?.questions?.find(({ review }) => review.join().includes(text)),
  )
  await site.command('approve', id)
  return id
}

const deleteModel = () => center.kubectl(['delete', 'edgemodel', 'wear', '-n', namespace])

/** Publishes an hour of readings, and returns a work order for each hot one. */
async function publishHistory(): Promise<string[]> {
  const orders = []
  const startMs = Date.now() - 3_600_000
  for (let step = 0; step < 150; step++)
    for (const [index, pump] of PUMPS.entries()) {
      const at = startMs + step * 20_000
      const heat = 2 * Math.sin(step * 1.7 + index)
      await plant.publish(pump, { at: new Date(at), heat, noise: Math.cos(step) })
      if (heat > 0) orders.push(`${new Date(at + 1000).toISOString()},${pump},a secret note`)
    }
  return orders
}

beforeAll(async () => {
  center = stack.adopt(await startCenter(), ({ stop }) => stop())
  plant = stack.use(await startPlant())
  tap = stack.use(await startWiretap(center))
  const profile = join(center.folder, 'profile.yaml')
  const orders = join(center.folder, 'work-orders.csv')
  await writeFile(profile, JSON.stringify(ownerProfile(plant.address)))
  const datasets = {
    live: { columns: ['heat', 'noise'] },
    orders: { path: orders, columns: ['at', 'machine'], require: { minCount: 5 } },
  }
  site = await startSite({
    ...center,
    name: 'north',
    hub: `127.0.0.1:${tap.port}`,
    flags: [`--profile=${profile}`],
    policy: { acceptance: 'EachVersion', messages: 'Full', datasets },
  })
  stack.defer(() => site.program.kill())
  await showStatus('no device has sent readings')
  const rows = await publishHistory()
  const publish = () =>
    PUMPS.map((pump) => plant.publish(pump, { at: new Date(), heat: HEAT[pump], noise: 0 }))
  await writeFile(orders, ['at,machine,note', ...rows].join('\n'))
  stack.adopt(setInterval(publish, 250), clearInterval)
})

afterAll(() => stack.disposeAsync())

it('collects before it is admitted, and trains on its readings with labels from its own log', async () => {
  await showStatus('2 recent devices')
  const files = [toModelFile('zeros', WARD_MODEL), toModelFile('second', ALWAYS_SECOND)]
  await center.apply(
    namespace,
    site.manifest,
    ...files,
    centerProfile(),
    wearModel('zeros'),
    wearCampaign('learn', 1),
  )
  const { id = '' } = await site.reach('learn', 'AwaitingApproval')
  expect(await site.command('pending')).toMatch(
    /labels come from your data set orders[^]+This data is live[^]+It fits/,
  )
  await site.command('approve', id)
  await eventually('the campaign', async () => {
    const campaign = await center.client.get(federatedRounds, { namespace, name: 'learn' })
    if (campaign && findCondition(campaign, 'Complete')?.status === 'True') return true
    throw new Error(JSON.stringify(campaign?.status))
  })
  await showStatus('has version 2, which may not command')
  expect(listPayloads(0)).toEqual({ [HOT]: ['stop'], [COLD]: ['stop'] })
  firstId = await accept('version 2')
  await reachCommands('slow', 'run')
  await eventually('the condition', async () => {
    const profile = await center.client.get(deviceProfiles, { namespace, name: 'plants' })
    return profile && findCondition(profile, 'Collecting')?.message === '1 of 1 sites run a collector'
  })
})

it('keeps the accepted version when the center pushes, rolls back, deletes and replaces the model', async () => {
  const start = plant.commands.length
  await center.apply(namespace, wearModel('second'))
  await showStatus('2, which may command; version 3 is held')
  await eventually('the center to see why', async () => {
    const model = await center.client.get(edgeModels, { namespace, name: 'wear' })
    const { status } = (await center.client.get(sites, { name: 'north' })) ?? {}
    return /held by the site's owner.+AwaitingAcceptance/.test(
      JSON.stringify([model?.status, status?.problems]),
    )
  })
  await center.apply(namespace, wearModel('second', undefined, { rollout: { version: 1 } }))
  await showStatus('2, which may command; version 1 is held')
  await deleteModel()
  await showStatus('2, which may command; the center no longer assigns it')
  await center.apply(namespace, wearModel('second'))
  await showStatus('2, which may command; version 1 is held')
  await awaitMoreCommands()
  await showStatus('2, which may command')
  expect(listPayloads(start)).toEqual(OBEYED)
})

it('gives the fail-safe when the classes change, until the owner accepts the change and the version', async () => {
  await deleteModel()
  await center.apply(namespace, wearModel('second', ['fails', 'ok']))
  await reachCommands('stop', 'stop')
  await accept('now:    "fails", "ok"')
  const id = await accept('version 1')
  await reachCommands('slow', 'slow')
  await eventually(
    'the site to see the switch',
    async () => (await site.readStatus())?.acceptances?.includes(firstId) === false,
  )
  await expect(site.command('deny', firstId)).rejects.toThrow('has been superseded')
  await site.command('deny', id)
  await reachCommands('stop', 'stop')
  await site.command('approve', id)
  await reachCommands('slow', 'slow')
})

it('goes on after a revocation, and after a restart without a link', async () => {
  // Drop `acceptance` from the policy, because an accepted model would stay in any case. Leave `messages` as it was,
  // because changing it would restart the agent.
  await site.setPolicy({ messages: 'Full' })
  const start = plant.commands.length
  await center.kubectl(['delete', 'site', 'north'])
  await eventually('the revocation', async () =>
    (await site.readStatus())?.connection.startsWith('not connected'),
  )
  await awaitMoreCommands()
  expect(listPayloads(start)).toEqual({ [HOT]: ['slow'], [COLD]: ['slow'] })
  tap.setCut(true)
  await site.program.kill()
  site.program.start()
  await showStatus('the collector is starting')
  await awaitMoreCommands()
  await reachCommands('slow', 'slow')
})

it('has sent no topic, address, device name, reading or path, and has got none', () => {
  const sent = tap.getSent()
  // First check that the recording is plain text. Otherwise the absence of secrets would prove nothing.
  for (const text of ['"collects":true', 'PATCH /', 'default']) expect(sent.includes(text), text).toBe(true)
  const numbers = Object.values(HEAT).flatMap((heat) => [Float32Array.of(heat), Float64Array.of(heat)])
  const secrets = [
    HALL,
    ...PUMPS,
    plant.address.slice('mqtt://'.length),
    'valves',
    'pumps',
    'secret note',
    'work-orders',
    center.folder,
  ]
  const leaked = [
    ...secrets,
    ...Object.values(HEAT).map((heat) => String(Math.abs(heat)).slice(0, 6)),
    ...numbers.map(({ buffer }) => Buffer.from(buffer)),
  ]
  expect(leaked.filter((each) => sent.includes(each))).toEqual([])
  expect(tap.getReceived().toString('latin1')).toContain('"labelsFrom"')
  expect(tap.getReceived().toString('latin1')).not.toMatch(/center\.invalid|of.the.center|tributary-readings/)
})
