// Takes `init` and `run` from a real broker or OPC UA server to a served model.
import { mkdtempSync, readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { DatabaseSync } from 'node:sqlite'
import { connectAsync } from 'mqtt'
import { afterEach, beforeEach, expect, it, onTestFinished, vi } from 'vitest'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import { Plc } from '#edge-agent/collector/testing/plc.ts'
import { sparkplugPayload } from '#edge-agent/collector/testing/sparkplug.ts'
import { readCampaignFolder } from '#local/folder/campaign-folder.ts'
import { CLI_PROGRAM } from '../../testing/entry.ts'
import { ProcessGroup } from '../../testing/process-group.ts'
import type { InitFlags } from '../flags.ts'
import { init } from '../init.ts'

const PASSWORD = 'p@ss: #1'
const HOSTILE = { 'a: [b]\n---\n#': '!!js *x', null: 'y: {', __proto__x: '\u001b[2J' }

let temp: string
let folder: string
beforeEach(() => {
  temp = mkdtempSync(join(tmpdir(), 'tributary-test-'))
  folder = join(temp, 'pumps')
})
afterEach(() => rmSync(temp, { recursive: true, maxRetries: 3 }))

async function listen(flags: InitFlags): Promise<string> {
  const shown: string[] = []
  const context = { show: (text: string) => shown.push(text), isTerminal: false, now: Date.now }
  const lines = await init(folder, { listen: 3, ...flags }, undefined, context)
  return [...shown, ...lines].join('\n')
}

/** Each pump is hot and worn for every fourth reading. Returns the commands. */
async function startPlant(): Promise<{ address: string; commands: string[] }> {
  const broker = await Mosquitto.start({ user: { name: 'me', password: PASSWORD } })
  const client = await connectAsync(`mqtt://127.0.0.1:${broker.port}`, { username: 'me', password: PASSWORD })
  const commands: string[] = []
  client.on('message', (topic, payload) => commands.push(`${topic} ${payload.toString()}`))
  await client.subscribeAsync('commands/#')
  let tick = 0
  const timer = setInterval(() => {
    const isWorn = ++tick % 4 === 0
    const words = Object.entries(HOSTILE).map(([key, word]) => [key, tick % 3 ? word : 'no'] as const)
    const message = {
      heat: (isWorn ? 90 : 40) + (tick % 7),
      state: isWorn ? 'worn' : 'fine',
      ...Object.fromEntries(words),
    }
    client.publish('plant/p1/telemetry', JSON.stringify(message))
    client.publish('plant/hot/telemetry', JSON.stringify({ ...message, heat: 93, state: 'worn' }))
    client.publish('plant/cool/telemetry', JSON.stringify({ ...message, heat: 43, state: 'fine' }))
  }, 100)
  onTestFinished(async () => {
    clearInterval(timer)
    await client.endAsync(true)
    await broker.remove()
  })
  return {
    address: `mqtt://me:${encodeURIComponent(PASSWORD)}@127.0.0.1:${broker.port}/plant/+/telemetry`,
    commands,
  }
}

it('closes the loop from a broker, commands nothing untrained, and keeps the readings', async () => {
  const { address, commands } = await startPlant()
  const output = await listen({ data: [address], label: 'state' })
  expect(output).toContain('of these devices: cool, hot, p1')
  const manifests = readdirSync(join(folder, 'manifests')).map((file) =>
    readFileSync(join(folder, 'manifests', file), 'utf8'),
  )
  expect([output, ...manifests].join()).not.toMatch(new RegExp(`p@ss|p%40ss|${String.fromCharCode(27)}`))
  expect(statSync(join(folder, 'secrets/pumps/password')).mode & 0o077).toBe(0)

  const profile = join(folder, 'manifests/device-profile.yaml')
  const [before, example = ''] = readFileSync(profile, 'utf8').split(/(?= {2}# actuators:)/)
  const [, worn = ''] = /switch(On|Off): \{class: worn/.exec(example) ?? []
  writeFileSync(
    profile,
    `${before}${example
      .replaceAll('  # ', '  ')
      .replace('holdSeconds: 60', 'holdSeconds: 1')
      .replace(/failSafe: .*/, 'failSafe: {afterSeconds: 2, payload: safe}')}`,
  )
  const campaign = join(folder, 'manifests/federated-round.yaml')
  writeFileSync(
    campaign,
    readFileSync(campaign, 'utf8').replace('rounds: 40', 'rounds: 8').replace('epochs: 1', 'epochs: 5'),
  )
  const run = new ProcessGroup(
    [
      CLI_PROGRAM,
      'run',
      folder,
      '--connect=all',
      '--keep-readings',
      '--serve',
      '--skip-alone',
      '--min-samples=200',
    ],
    temp,
    { TMPDIR: temp },
  )
  onTestFinished(() => run.killAll())
  await expect.poll(() => commands).toContain('commands/hot safe')
  await expect.poll(() => run.output + run.errors).toContain('still has its generated weights')
  await expect.poll(() => run.output + run.errors).toContain('Serving until Ctrl-C')
  const [ofWorn, ofFine] = worn === 'On' ? ['on', 'off'] : ['off', 'on']
  await expect
    .poll(() => commands)
    .toEqual(expect.arrayContaining([`commands/hot ${ofWorn}`, `commands/cool ${ofFine}`]))
  expect(commands).not.toContain(`commands/hot ${ofFine}`)
  expect(commands).not.toContain(`commands/cool ${ofWorn}`)

  run.kill('SIGHUP')
  await run.ended
  using kept = new DatabaseSync(join(folder, 'data/edge/pumps.sqlite'))
  const { rows } = kept.prepare('SELECT count(*) AS rows FROM readings').get() as { rows: number }
  expect(rows).toBeGreaterThanOrEqual(200)
  expect(run.output).toContain(`Kept ${rows} rows`)
})

it('labels live readings from a log, and names the machines that it has not heard', async () => {
  const { address } = await startPlant()
  const events = join(temp, 'orders.csv')
  writeFileSync(events, 'asset,opened\nP1,2026-01-05T10:00:00Z\nFan,2026-02-05T10:00:00Z\n')
  const output = await listen({ data: [address], events, within: 86_400, listen: 2 })
  expect(output).toContain("1 of the log's 2 events are of machines that init heard")
  expect(output).toContain('the log names machines that have no readings: "Fan"')
  await expect(init(join(temp, 'other'), { data: [address.replace('me:', 'you:')] })).rejects.toThrow(
    /^mqtt:\/\/127.*Not authorized/,
  )
})

it('asks a running Sparkplug plant for its birth once, and only with --rebirth', async () => {
  const broker = await Mosquitto.start()
  const client = await connectAsync(`mqtt://127.0.0.1:${broker.port}`)
  const requests: string[] = []
  let tick = 0
  const send = (type: string, ...metrics: Parameters<typeof sparkplugPayload>[0]) =>
    client.publish(`spBv1.0/plant/${type}/gw`, Buffer.from(sparkplugPayload(metrics)))
  client.on('message', (topic) => {
    requests.push(topic)
    send(
      'NBIRTH',
      { name: 'Heat', alias: 1, type: 'Double', value: 20 },
      { name: 'Worn', type: 'Boolean', value: false },
    )
  })
  await client.subscribeAsync('spBv1.0/+/NCMD/#')
  const timer = setInterval(() => send('NDATA', { alias: 1, type: 'Double', value: 20.5 + (++tick % 7) }), 50)
  onTestFinished(async () => {
    clearInterval(timer)
    await client.endAsync(true)
    await broker.remove()
  })
  const flags = { data: [`mqtt://127.0.0.1:${broker.port}/spBv1.0/plant/#`], label: 'Worn' }
  await expect(listen({ ...flags, listen: 1 })).rejects.toThrow('add --rebirth')
  expect(requests).toEqual([])
  const output = await listen({ ...flags, rebirth: true })
  expect(output).toContain('has published a rebirth request')
  expect(output).toMatch(/except a rebirth request.*\n.*--connect sensors --rebirth/)
  expect(requests).toEqual(['spBv1.0/plant/NCMD/gw'])
})

it('browses an OPC UA server', async () => {
  vi.stubEnv('HOME', temp)
  const plc = await Plc.start(temp)
  const timer = setInterval(() => plc.setSpeed(performance.now()), 200)
  onTestFinished(async () => {
    vi.unstubAllEnvs()
    clearInterval(timer)
    await plc.stop()
  })
  const data = [plc.address.replace('//', '//edge:good@')]
  await expect(listen({ data })).rejects.toThrow('here the server has Line.Speed, Line.Valve')
  await listen({ data, browse: 'Line.Speed', task: 'anomalies' })
  const { profiles } = await readCampaignFolder(folder, {})
  expect(profiles[0]?.spec.sensors).toMatchObject([
    {
      opcua: { address: plc.address, secretRef: { name: 'pumps' } },
      stepSeconds: 1,
      properties: [{ field: expect.stringMatching(/^nsu=.*;s=Line.Speed$/) as string }],
    },
  ])
})
