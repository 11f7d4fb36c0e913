// Kills `tributary serve` at random moments while it downloads and installs a version, and restarts it offline.
import { setTimeout as delay } from 'node:timers/promises'
import { Device } from '#e2e/standalone/device.ts'
import type { TestExport } from '#e2e/standalone/exports.ts'
import { configureDevice, type Installation } from '#e2e/standalone/scenario.ts'
import { publish, scalingModel } from '#edge-agent/testing/published-models.ts'
import { withMetadata } from '#training/onnx/proto/metadata.ts'

/** Makes the download long enough to be hit. */
const PADDING = 'x'.repeat(20_000_000)

export interface KillOutcome {
  /** Restarts after which the old version answered. */
  old: number
  next: number
  wrong: number
}

export async function killRepeatedly(
  installation: Installation,
  exported: TestExport,
  kills: number,
): Promise<KillOutcome> {
  const options = await configureDevice(installation, exported)
  // Without credentials, the device cannot read the export.
  const offline = { ...options, environment: {} }
  const pointTo = async (version: number) =>
    await exported.pointTo(
      publish({ version, model: withMetadata(scalingModel(version), 'padding', PADDING) }),
    )
  const outcome = { old: 0, next: 0, wrong: 0 }
  await pointTo(1)
  for (let kill = 0; kill < kills; kill++) {
    const before = 2 * kill + 2
    const after = 2 * kill + 3
    await using device = new Device(options)
    await device.waitForVersion(before - 1)
    await pointTo(before)
    const startMs = performance.now()
    await device.waitForVersion(before)
    const switchMs = performance.now() - startMs
    await pointTo(after)
    await delay(Math.random() * switchMs)
    await device.stop('SIGKILL')
    await using restarted = new Device(offline)
    await restarted.waitForFailure('check', 'SourceUnavailable')
    const { version, factor } = await restarted.predict().catch(() => ({ version: 0, factor: 0 }))
    if (factor !== version || ![before, after].includes(version)) outcome.wrong += 1
    else outcome[version === before ? 'old' : 'next'] += 1
  }
  return outcome
}
