// A device follows three versions and a rollback under load, gets a replayed pointer, and restarts offline.
import { mkdir, readdir, writeFile } from 'node:fs/promises'
import path from 'node:path'
import { publish, SIGNING } from '#edge-agent/testing/published-models.ts'
import { Device, type DeviceOptions, type Load } from './device.ts'
import type { TestExport } from './exports.ts'

/** Makes the process believe that it is 1970, as on a board without a battery. */
const WRONG_CLOCK = '--import=data:text/javascript,Date.now=()=>Math.floor(performance.now())'

export interface Installation {
  /** The command line that starts `tributary`. */
  readonly program: readonly string[]
  /** A directory for the device's settings and state, as this process sees it. */
  readonly dir: string
  /** The same directory as the device sees it. */
  readonly deviceDir: string
}

export interface Outcome {
  readonly load: Load
  readonly storedVersions: readonly number[]
  readonly exitStatus: number | string
  /** The version that answers after a restart with the source down and a wrong clock. */
  readonly offlineVersion: number
  /** The version that answers after another restart, with the old pointer still in place. */
  readonly versionAfterReplay: number
}

/** Writes the device's key and credentials. */
export async function configureDevice(
  { program, dir, deviceDir }: Installation,
  exported: TestExport,
): Promise<DeviceOptions> {
  await mkdir(dir, { recursive: true })
  const files = { ...exported.files, 'key.pem': SIGNING.TRIBUTARY_SIGNING_PUBLIC_KEY }
  for (const [name, text] of Object.entries(files)) await writeFile(path.join(dir, name), text)
  const flags = ['--key', `${deviceDir}/key.pem`, '--state-folder', `${deviceDir}/state`, '--interval', '0.2']
  return { program, args: [exported.source, ...flags], environment: exported.getEnvironment(deviceDir) }
}

/** Throws if the device does not reach an expected state. */
export async function followVersions(installation: Installation, exported: TestExport): Promise<Outcome> {
  const options = await configureDevice(installation, exported)
  await using device = new Device(options)
  await device.waitForFailure('check', 'PointerMissing')
  await exported.pointTo(publish({ version: 1 }))
  await device.waitForVersion(1)
  const load = await device.underLoad(async (waitForAnswer) => {
    await waitForAnswer(1)
    for (const version of [2, 3]) {
      await exported.pointTo(publish({ version }))
      await waitForAnswer(version)
    }
    const replayVersion3 = await exported.savePointer()
    const sequence = await exported.pointTo(publish({ version: 2 }))
    await waitForAnswer(2)
    await device.waitForMetric(`tributary_serve_sequence ${sequence}`)
    await replayVersion3()
    await device.waitForFailure('check', 'PointerReplayed')
  })
  const exitStatus = await device.stop()
  const stored = await readdir(path.join(installation.dir, 'state/models/city/traffic'))
  const storedVersions = stored.flatMap((name) => /^(\d+)-/.exec(name)?.slice(1).map(Number) ?? []).sort()
  const versionAfterReplay = await restart(options, 'PointerReplayed')
  await exported.kill()
  const environment = { ...options.environment, NODE_OPTIONS: WRONG_CLOCK }
  const offlineVersion = await restart({ ...options, environment }, 'SourceUnavailable')
  return { load, storedVersions, exitStatus, offlineVersion, versionAfterReplay }
}

async function restart(options: DeviceOptions, reason: string): Promise<number> {
  await using device = new Device(options)
  await device.waitForFailure('check', reason)
  return (await device.predict()).version
}
