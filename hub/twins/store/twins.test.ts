import { mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setImmediate } from 'node:timers/promises'
import { pino } from 'pino'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import {
  DatasetReport,
  type DeepPartial,
  TwinBatch,
  type TwinUpdate,
} from '#federation/wire/generated/tributary.ts'
import { STORE_LIMITS, type StoreLimits } from './node-twins.ts'
import type { ValidPlan } from './plan.ts'
import { TwinStream } from './stream.ts'
import { toTwinId } from './twin.ts'
import { Twins } from './twins.ts'

const KEY = { namespace: 'city', uid: 'uid-1' }
const SPEED = { name: 'speed', model: 'forecast' }
const JAMS = { name: 'jams', model: 'detector' }
const PLAN: ValidPlan = {
  ...KEY,
  name: 'road',
  digest: 'd1',
  daemonSet: 'road-collector',
  datasets: [SPEED, JAMS],
  nodes: ['a', 'b'],
}

let directory: string
let nowMs: number
let notified: number
let twins: Twins

async function start(limits: Partial<StoreLimits> = {}): Promise<void> {
  twins = new Twins({
    directory,
    clock: { now: () => nowMs },
    logger: pino({ enabled: false }),
    onChange: () => (notified += 1),
    limits: { ...STORE_LIMITS, ...limits },
  })
  await twins.load()
}

async function restart(limits?: Partial<StoreLimits>): Promise<void> {
  await twins.stop()
  await start(limits)
}

beforeEach(async () => {
  directory = await mkdtemp(join(tmpdir(), 'twins-'))
  ;[nowMs, notified] = [1_000_000, 0]
  await start()
  await twins.apply(PLAN)
})
afterEach(async () => {
  await twins.stop()
  await rm(directory, { recursive: true })
})

type Update = DeepPartial<TwinUpdate>

function connect(node: string, { podName = 'road-collector-x7k2p', profile = KEY, sources = [SPEED] } = {}) {
  const credits: number[] = []
  const grant = ({ session }: { session: number }) => void credits.push(session)
  const datasets = sources.map((source) => DatasetReport.create(source))
  const stream = new TwinStream(twins, { node, podName, profile, grant }, datasets)
  const send = (updates: Update[], { name = 'speed', removed = [] as string[], complete = false } = {}) => {
    const group = { name, updates, removed, classes: ['free', '__proto__'] }
    stream.receive(TwinBatch.create({ session: credits.at(-1) ?? 0, datasets: [group], complete }))
  }
  return { credits, stream, send }
}

const value = (device: string, number = 1): Update => ({
  device,
  prediction: { modelVersion: 2, values: [number] },
})
const list = () => twins.store.list({ namespace: 'city' }, '', 1000)
const listIds = () => list().map((twin) => toTwinId(twin) + (twin.staleSinceMs ? ' stale' : ''))

it("dates a prediction by its age on the hub's clock, and keeps it when only an actuator changes", () => {
  const { send } = connect('a')
  const prediction = {
    modelVersion: 3,
    ageMs: 700,
    classes: [1],
    candidates: [1, 0],
    probabilities: [Math.fround(0.9), Math.fround(0.1)],
  }
  send([{ device: 'd', prediction }])
  nowMs += 5000
  send([{ device: 'd', actuators: [{ name: 'signal', desired: 'on' }] }])
  expect(JSON.stringify(list()[0]?.prediction)).toBe(
    '{"modelVersion":3,"timeMs":999300,"class":"__proto__","probabilities":{"__proto__":0.9,"free":0.1}}',
  )
  expect(list()).toMatchObject([
    { model: 'forecast', actuators: [{ name: 'signal', desired: 'on', failSafe: false }] },
  ])
})

it('keeps devices of the same name apart by node and data set', () => {
  const { send } = connect('a', { sources: [SPEED, JAMS] })
  send([value('d')])
  send([value('d')], { name: 'jams' })
  connect('b').send([value('d')])
  send([], { removed: ['d'] })
  expect(listIds()).toEqual(['road/jams/d/a', 'road/speed/d/b'])
})

it.each([
  { what: 'a node that the profile does not select', node: 'c', peer: {} },
  { what: 'a training pod', node: 'a', peer: { podName: 'campaign-a-1f3c9' } },
  { what: "another profile's collector", node: 'a', peer: { podName: 'road-collector-b-collector-x7k2p' } },
  { what: 'another namespace', node: 'a', peer: { profile: { ...KEY, namespace: 'village' } } },
  { what: 'a collector with the previous model', node: 'a', peer: { sources: [{ ...SPEED, model: 'old' }] } },
])('gives no credit to $what, and rejects its batch', ({ node, peer }) => {
  const own = connect('a')
  const { credits, send } = connect(node, peer)
  expect(() => send([value('d')])).toThrow('without a credit')
  own.send([value('own')])
  expect({ credits, ids: listIds() }).toEqual({ credits: [], ids: ['road/speed/own/a'] })
})

it('accepts the pods of a DaemonSet whose name the API server has cut', async () => {
  const daemonSet = `${'r'.repeat(53)}-collector`
  await twins.apply({ ...PLAN, daemonSet })
  expect(connect('a', { podName: `${daemonSet.slice(0, 58)}x7k2p` }).credits).toEqual([1])
})

it('starts a waiting collector when the plan adds its node', async () => {
  const { credits } = connect('c')
  await twins.apply({ ...PLAN, nodes: ['a', 'c'] })
  expect(credits).toEqual([1])
  expect(twins.getState(KEY)).toMatchObject({ silentNodes: 1, silent: ['a'] })
})

it.each<[string, Update]>([
  ['a name with a slash', value('a/b')],
  ['a name with an escape', value('\u001B[2J')],
  ['a long name', value('d'.repeat(129))],
  ['NaN', value('d', NaN)],
  ['too many values', { device: 'd', prediction: { values: Array<number>(257).fill(0) } }],
  ['an empty prediction', { device: 'd', prediction: { modelVersion: 1 } }],
  ['values beside a score', { device: 'd', prediction: { score: 1, values: [1] } }],
  ['an unknown class', { device: 'd', prediction: { classes: [2] } }],
  [
    'a probability above 1',
    { device: 'd', prediction: { classes: [0], candidates: [0], probabilities: [2] } },
  ],
  ['a probability without a class', { device: 'd', prediction: { classes: [0], probabilities: [1] } }],
  ['a long payload', { device: 'd', actuators: [{ name: 'a', desired: 'x'.repeat(257) }] }],
])('drops and counts an update with %s, and takes the rest of the batch', (_what, update) => {
  connect('a').send([update, value('good')])
  expect(listIds()).toEqual(['road/speed/good/a'])
  expect(twins.getState(KEY)).toMatchObject({
    dropped: { invalid: 1 },
    problems: [{ node: 'a', reason: 'TwinsDropped' }],
  })
  nowMs += 600_000
  expect(twins.getState(KEY)).toMatchObject({ dropped: { invalid: 1 }, problems: [] })
})

it.each([
  { limits: { nodeTwins: 2 }, reason: 'nodeFull' },
  { limits: { nodeBytes: 2000 }, reason: 'nodeFull' },
  { limits: { hubBytes: 2000 }, reason: 'hubFull' },
])(
  'drops new twins beyond $limits until there is room, but updates the others',
  async ({ limits, reason }) => {
    await restart(limits)
    const { send } = connect('a')
    send([value('1'), value('2'), value('3'), value('1', 9)])
    expect(twins.getState(KEY)).toMatchObject({ total: 2, dropped: { [reason]: 1 } })
    send([value('3')], { removed: ['2'] })
    expect(list().map(({ device, prediction }) => [device, prediction?.values])).toEqual([
      ['1', [9]],
      ['3', [1]],
    ])
  },
)

it('rejects an oversized batch, and drops a data set without report', () => {
  const { send } = connect('a')
  send([value('d')], { name: 'private' })
  expect(twins.getState(KEY)).toMatchObject({ total: 0, dropped: { unknownDataset: 1 } })
  expect(() => send(Array<Update>(501).fill(value('d')))).toThrow('has 501 twins; send at most 500')
})

it('delays the credit once collectors send more than their share of the hub', () => {
  vi.useFakeTimers({ toFake: ['setTimeout', 'clearTimeout', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const { credits, send } = connect('a')
  const batch = Array<Update>(500).fill(value('d'))
  for (let count = 0; count < 4; count += 1) send(batch)
  expect(credits).toHaveLength(4)
  vi.advanceTimersByTime(26)
  expect(credits).toHaveLength(5)
})

it("marks a node's twins stale while it is away, and removes those that it does not send again", () => {
  const first = connect('a')
  first.send([value('kept'), value('gone')])
  connect('b').send([value('other')])
  first.stream.close()
  expect(twins.getState(KEY)).toMatchObject({
    total: 3,
    stale: 2,
    predicted: 3,
    silent: ['a'],
    unpredicted: ['jams'],
  })
  const { send } = connect('a')
  send([{ device: 'kept' }])
  expect(listIds()).toEqual(['road/speed/gone/a stale', 'road/speed/kept/a', 'road/speed/other/b'])
  send([], { complete: true })
  expect(twins.getState(KEY)).toMatchObject({ total: 2, stale: 0, predicted: 2, silentNodes: 0 })
})

it('follows the newest stream of a node, and falls back to an older one that is still open', () => {
  const older = connect('a')
  const newer = connect('a')
  older.send([value('late')])
  newer.send([value('d')])
  newer.stream.close()
  expect({ credits: older.credits, ids: listIds() }).toEqual({ credits: [1, 2], ids: ['road/speed/d/a'] })
})

it.each<[string, Partial<ValidPlan>, string[]]>([
  ['its node', { nodes: ['b'] }, ['road/jams/d/b']],
  ['its report', { datasets: [JAMS] }, ['road/jams/d/b']],
  ['its model', { datasets: [{ ...SPEED, model: 'new' }, JAMS] }, ['road/jams/d/b']],
  ['its profile', { datasets: [] }, []],
  ['its profile, which one of the same name replaces', { uid: 'uid-2' }, []],
])('removes a twin with %s, also from the volume', async (_what, changes, ids) => {
  const { send } = connect('a')
  send([value('d')])
  connect('b', { sources: [JAMS] }).send([value('d')], { name: 'jams' })
  await twins.apply({ ...PLAN, ...changes })
  send([value('under-way')])
  expect(listIds()).toEqual(ids)
  expect(twins.bytes > 0).toBe(ids.length > 0)
  await restart()
  expect(list().map(toTwinId)).toEqual(ids)
})

it('lets other work run while it removes a large profile, and only then admits its successor', async () => {
  vi.useFakeTimers({ toFake: ['performance'] })
  onTestFinished(() => void vi.useRealTimers())
  for (const node of ['a', 'b']) {
    const { send } = connect(node)
    for (const batch of [0, 1, 2, 3]) {
      send(Array.from({ length: 500 }, (_, index) => value(`${batch}-${index}`)))
      // Otherwise the hub would delay the next credit on a fast machine.
      vi.advanceTimersByTime(100)
    }
  }
  const successor = connect('b', { profile: { ...KEY, uid: 'uid-2' } })
  const applied = twins.apply({ ...PLAN, uid: 'uid-2' })
  await setImmediate()
  expect([twins.getState(KEY).total, successor.credits]).toEqual([2000, []])
  await applied
  successor.send([value('0-0')])
  expect(listIds()).toEqual(['road/speed/0-0/b'])
})

it('after a restart lists the known devices as stale, but has stored no prediction', async () => {
  connect('a').send([value('d', 4711)])
  await restart()
  expect(list()).toEqual([
    {
      namespace: 'city',
      profile: 'road',
      dataset: 'speed',
      device: 'd',
      node: 'a',
      model: 'forecast',
      actuators: [],
      staleSinceMs: nowMs,
    },
  ])
  expect(twins.store.listProfiles({ namespace: 'city' })).toEqual([{ name: 'road', silentNodes: 2 }])
  expect(await readFile(join(directory, 'twins', 'uid-1.json'), 'utf8')).not.toContain('4711')
})

it.each(['{"formatVersion":2}', '{"formatV'])(
  'starts despite the file %s, and names the silent nodes',
  async (text) => {
    await twins.stop()
    await writeFile(join(directory, 'twins', 'uid-1.json'), text)
    await start()
    expect(twins.getState(KEY).planDigest).toBe('')
    await twins.apply(PLAN)
    expect(twins.getState(KEY)).toMatchObject({ total: 0, silent: ['a', 'b'] })
  },
)

it('notifies the operator of a new twin, but not of a new prediction or an unknown deleted profile', async () => {
  const { send } = connect('a')
  notified = 0
  send([value('d', 1)])
  send([value('d', 2)])
  await twins.apply({ ...PLAN, uid: 'uid-9', datasets: [] })
  expect(notified).toBe(1)
  expect(await readdir(join(directory, 'twins'))).toEqual(['uid-1.json'])
})

it('wakes readers when the silent nodes change, although no twin does', async () => {
  await setImmediate()
  const seen: unknown[] = []
  twins.store.subscribe((namespace) => seen.push(twins.store.listProfiles({ namespace })[0]?.silentNodes))
  connect('a')
  await setImmediate()
  await twins.apply({ ...PLAN, nodes: ['a', 'b', 'c'] })
  await setImmediate()
  await twins.apply({ ...PLAN, datasets: [] })
  await setImmediate()
  expect(seen).toEqual([1, 2, undefined])
})
