// The camera scenario without a cluster: a collector stores frames and labels, `tributary run` trains on a copy of its
// databases, and the collector then drives a gate through that run's agent.
import { cp, mkdir, mkdtemp, readFile, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { connectAsync } from 'mqtt'
import { expect, it, onTestFinished } from 'vitest'
import { ProcessGroup } from '#cli/testing/process-group.ts'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { EdgeModelSpec } from '#crds/edge-model/edge-model.ts'
import { Mosquitto } from '#e2e/broker/mosquitto.ts'
import {
  type CollectorSettings,
  readReadings,
  startCollector,
} from '#edge-agent/testing/collector-process.ts'
import type { CollectorReport } from '#federation/wire/generated/tributary.ts'
import { TestHub } from '#federation/wire/testing/test-hub.ts'
import { buildNodeConfig } from '#operator/device-profile/agent-access.ts'
import { aProfile } from '#operator/testing/builders.ts'
import {
  LAMP_MODEL,
  LOGIN,
  MARKER,
  buildCampaign,
  buildProfile,
  findMarker,
  startLampSite,
} from './camera-site.ts'
import type { Manifest } from './example.ts'
import { CLI_PROGRAM } from '#cli/testing/entry.ts'

const NODE = 'edge-a'
const CAMPAIGN = buildCampaign('frames', {}, { rounds: 2, completion: { minUpdates: 1 } })

async function writeFiles(dir: string, files: Record<string, string | Uint8Array>): Promise<void> {
  await mkdir(dir, { recursive: true })
  for (const [name, content] of Object.entries(files)) await writeFile(path.join(dir, name), content)
}

async function startHub(reports: CollectorReport[]): Promise<TestHub> {
  const hub = await TestHub.start({
    collection: {
      report: (stream) => {
        stream.on('data', (report: CollectorReport) => reports.push(report)).on('error', () => {})
      },
    },
  })
  onTestFinished(() => {
    hub.close()
  })
  return hub
}

/** Starts a collector with the configuration that the operator derives from the manifests. */
async function collect(
  dir: string,
  { spec }: Manifest,
  settings: Pick<CollectorSettings, 'hub' | 'agentPort'>,
) {
  const profile = { ...aProfile(), namespace: 'default', spec: DeviceProfileSpec.parse(spec) }
  const models = new Map([['frames', EdgeModelSpec.parse(CAMPAIGN[0]?.spec)]])
  const config = JSON.parse(buildNodeConfig(profile, models)) as Pick<CollectorSettings, 'sensors'>
  const collector = await startCollector(dir, { ...settings, ...config })
  onTestFinished(async () => {
    await collector.kill('SIGKILL')
  })
  return collector
}

async function trainAndServe(
  dir: string,
  profile: Manifest,
): Promise<{ run: ProcessGroup; agentPort: number }> {
  const folder = path.join(dir, 'campaign')
  const manifests = [profile, ...CAMPAIGN].map((each) => [`${each.kind}.json`, JSON.stringify(each)] as const)
  await writeFiles(path.join(folder, 'manifests'), Object.fromEntries(manifests))
  await writeFiles(folder, { 'model.onnx': LAMP_MODEL })
  await cp(path.join(dir, 'readings'), path.join(folder, 'data', NODE), { recursive: true })
  const run = new ProcessGroup([CLI_PROGRAM, 'run', folder, '--serve', '--out=out', '--skip-alone'], dir, {
    TMPDIR: dir,
  })
  onTestFinished(() => {
    run.killAll()
  })
  const address = /edge-a: http:\/\/[\d.]+:(\d+)\//
  await expect.poll(() => run.output + run.errors).toMatch(address)
  return { run, agentPort: Number(address.exec(run.output)?.[1]) }
}

it('trains on the frames of an MJPEG camera and switches on what it shows, leaking no marker', async () => {
  const dir = await mkdtemp(path.join(tmpdir(), 'camera-'))
  const mosquitto = await Mosquitto.start()
  const broker = `mqtt://127.0.0.1:${mosquitto.port}`
  const client = await connectAsync(broker)
  onTestFinished(async () => {
    await client.endAsync(true)
    await mosquitto.remove()
    await rm(dir, { recursive: true })
  })
  await using site = await startLampSite(client, '127.0.0.1', NODE)
  const reports: CollectorReport[] = []
  const { endpoint: hub } = await startHub(reports)
  await writeFiles(path.join(dir, 'secrets', 'login'), LOGIN)
  const settings = { nodeSelector: {}, camera: site.origin, broker }

  const first = await collect(dir, buildProfile(settings), { hub })
  const countRows = () => ['lamp', 'camera.frames-v1'].map((name) => readReadings(dir, name).length)
  await expect.poll(() => Math.min(...countRows())).toBeGreaterThanOrEqual(40)
  await first.kill('SIGTERM')
  const { run, agentPort } = await trainAndServe(dir, buildProfile(settings))
  expect(run.output).toContain('edge-a: version 2, ')

  const opened = site.show('green', 'open')
  const second = await collect(dir, buildProfile({ ...settings, failSafeSeconds: 3 }), { hub, agentPort })
  await opened
  await site.show('red', 'close')
  await site.show('nothing', 'blink')

  const saved = await readdir(path.join(dir, 'out'))
  const files = await Promise.all(saved.map(async (name) => await readFile(path.join(dir, 'out', name))))
  const texts = [first.log(), second.log(), JSON.stringify(reports), run.output, run.errors]
  expect(saved).toContain('frames.onnx')
  expect(reports.at(-1)?.sensors[0]).toMatchObject({ name: 'camera' })
  expect(findMarker(Buffer.concat([...files, Buffer.from(texts.join())]))).toEqual([])
  // The search does find the marker in the frames on the node.
  const [{ jpeg } = {}] = readReadings(dir, 'camera.frames-v1')
  expect(findMarker(Buffer.from(jpeg as Uint8Array))).toEqual(['planar bytes'])
  expect(findMarker(Buffer.from(Buffer.from(`?${MARKER}`).toString('base64')))).toEqual(['planar base64+2'])
})
