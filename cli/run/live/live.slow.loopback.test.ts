// Runs `tributary run` on a folder whose manifest names a "production" broker, which is a server of this test.
import { once } from 'node:events'
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { get } from 'node:https'
import type { IncomingMessage } from 'node:http'
import { createServer, type AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { json } from 'node:stream/consumers'
import { connectAsync } from 'mqtt'
import { afterEach, beforeEach, expect, it, onTestFinished } from 'vitest'
import { switchNode } from '../../node/node.ts'
import { writeCampaign } from '../../testing/campaign-folder.ts'
import { isRunning, ProcessGroup } from '../../testing/process-group.ts'
import { CLI_PROGRAM } from '../../testing/entry.ts'

const COLUMNS = ['a', 'b', 'c', 'd', 'target', 'other']
const PRINT_ENVIRONMENT = `console.log(JSON.stringify([process.pid, ...['MQTT_URL', 'TWINS_URL', 'TWINS_CA_FILE', 'TWINS_TOKEN_FILE'].map((name) => process.env[name])])); setInterval(() => {}, 1000)`

let temp: string
let folder: string
let run: ProcessGroup
let connections: number
const production = createServer((socket) => {
  connections += 1
  socket.destroy()
})

beforeEach(async () => {
  temp = mkdtempSync(join(tmpdir(), 'tributary-test-'))
  folder = join(temp, 'plant')
  connections = 0
  await once(production.listen(0, '127.0.0.1'), 'listening')
  writePlant(`mqtt://127.0.0.1:${(production.address() as AddressInfo).port}`)
})
afterEach(() => {
  run.killAll()
  production.close()
  rmSync(temp, { recursive: true, maxRetries: 3 })
})

/** The only device, a, has 30 readings that were copied from a node. */
function writePlant(address: string): void {
  writeCampaign(folder, { rounds: 1, completion: { minUpdates: 1, deadlineSeconds: 60 } })
  for (const path of ['test.csv', 'data/b', 'data/a/rows.csv'])
    rmSync(join(folder, path), { recursive: true })
  const file = join(folder, 'manifests/DeviceProfile.json')
  const profile = JSON.parse(readFileSync(file, 'utf8')) as { spec: object }
  Object.assign(profile.spec, {
    // A topic may look like a path in the collector's container.
    sensors: [
      {
        name: 'pumps',
        mqtt: { address, topic: '/readings/{device}' },
        properties: COLUMNS.map((name) => ({ name })),
      },
    ],
    datasets: [
      { name: 'rows', sensor: 'pumps', labelColumns: COLUMNS.slice(4), report: { model: 'forecast' } },
    ],
    actuators: [
      { name: 'valve', mqtt: { address, topic: 'valves/{device}' }, model: 'forecast', dataset: 'rows' },
    ],
  })
  writeFileSync(file, JSON.stringify(profile))
  using database = new DatabaseSync(join(folder, 'data/a/pumps.sqlite'))
  database.exec(
    `PRAGMA journal_mode = WAL; CREATE TABLE readings (time INTEGER, device TEXT, ${COLUMNS.join(' REAL, ')} REAL)`,
  )
  const insert = database.prepare("INSERT INTO readings VALUES (?, 'p1', ?, 0, 0, 0, 1, 2)")
  for (let row = 30; row > 0; row--) insert.run(Date.now() - row, row / 30)
}

const start = (...flags: string[]): ProcessGroup =>
  new ProcessGroup([CLI_PROGRAM, 'run', folder, '--skip-alone', ...flags], temp, { TMPDIR: temp })
const readData = () =>
  readdirSync(join(folder, 'data/a')).map((name) => [
    name,
    readFileSync(join(folder, 'data/a', name), 'base64'),
  ])
const printed = (text: string | RegExp) => expect.poll(() => run.output + run.errors).toMatch(text)

async function requestTwins(url: string, caFile: string, token: string): Promise<unknown> {
  const options = { ca: readFileSync(caFile), headers: { authorization: `Bearer ${token}` } }
  const [response] = (await once(get(`${url}/v1/namespaces/default/twins`, options), 'response')) as [
    IncomingMessage,
  ]
  return await json(response)
}

it('trains on copied readings without flags, and connects to nothing', async () => {
  const data = readData()
  run = start()
  expect(await run.ended, run.errors).toBe(0)
  expect(run.output).toContain('\nnote: DeviceProfile "gateways": collectors are skipped')
  expect([connections, readData()]).toEqual([0, data])
})

it('collects, trains, drives actuators, serves twins, loses a node, and ends its programs when killed', async () => {
  const data = readData()
  const programs = [{ name: 'app', command: ['node', '-e', PRINT_ENVIRONMENT] }]
  writeFileSync(join(folder, 'tributary-run.yaml'), JSON.stringify({ programs }))
  run = start('--allow-programs', '--min-samples=32')
  const addresses = run.watchAddresses()
  await printed(/\napp \| .*\n/)
  const [pid, broker, url, caFile, tokenFile] = JSON.parse(/\napp \| (.*)/.exec(run.output)![1]!) as [
    number,
    string,
    string,
    string,
    string,
  ]
  const getTwins = () => requestTwins(url, caFile, readFileSync(tokenFile, 'utf8'))
  expect(run.output).toContain(
    '\nforecast waits for 32 samples on each node (--min-samples); a: 30 samples\n',
  )
  expect(run.output).not.toContain('Training')
  expect(run.output).toMatch(/tributary node stop a --pid \d+;/)
  expect(await requestTwins(url, caFile, 'wrong')).toMatchObject({ reason: 'Unauthenticated' })

  const client = await connectAsync(broker, { reconnectPeriod: 0 })
  const commands = new Set<string>()
  client.on('message', (topic) => commands.add(topic)).on('error', () => undefined)
  await client.subscribeAsync('valves/+')
  const reading = JSON.stringify(Object.fromEntries(COLUMNS.map((name) => [name, 0.5])))
  const timer = setInterval(() => client.publish('/readings/p1', reading), 200)
  onTestFinished(() => {
    clearInterval(timer)
    client.end(true)
  })
  await printed(/Serving until Ctrl-C:\n.*\n {2}app: .*https:/)
  await expect
    .poll(getTwins)
    .toMatchObject({ items: [{ device: 'p1', node: 'a', stale: false, prediction: { modelVersion: 2 } }] })
  expect([...commands]).toEqual(['valves/p1'])

  for (const position of ['off', 'on'] as const) {
    switchNode({ node: 'a', position, tempDir: temp })
    await expect.poll(getTwins).toMatchObject({ items: [{ stale: position === 'off' }] })
  }

  run.kill('SIGKILL')
  await expect.poll(() => [run.alive(), isRunning(pid)]).toEqual([[], false])
  expect([connections, readData(), [...addresses]]).toEqual([0, data, ['0100007F']])
})

it.each(['SIGINT', 'SIGTERM'] as const)(
  'keeps the readings when a second %s cuts the stop short',
  async (signal) => {
    // This program ignores SIGTERM. That delays the shutdown, so the second signal arrives before readings are saved.
    const stubborn = `process.on('SIGTERM', () => console.log('stays')); console.log(process.env.MQTT_URL); setInterval(() => {}, 1000)`
    const programs = [{ name: 'app', command: ['node', '-e', stubborn] }]
    writeFileSync(join(folder, 'tributary-run.yaml'), JSON.stringify({ programs }))
    run = start('--allow-programs', '--keep-readings')
    await printed(/\napp \| .*\n/)
    const client = await connectAsync(/\napp \| (.*)/.exec(run.output)![1]!, { reconnectPeriod: 0 })
    await client.publishAsync('/readings/p1', JSON.stringify({ a: 1, b: 1, c: 1, d: 1 }), { qos: 1 })
    await client.endAsync()
    await printed('a: 30 samples (not used: 1 row without a label)\n')
    run.kill(signal)
    await printed('app | stays')
    run.kill(signal)
    expect(await run.ended).toBe(signal)
    expect(run.output).toContain('Kept 31 rows in ')
    using database = new DatabaseSync(join(folder, 'data/a/pumps.sqlite'))
    expect(database.prepare('SELECT count(*) AS rows FROM readings').get()).toEqual({ rows: 31 })
  },
)
