// Test helpers that change the source of a TestFleet's model.
import type { ModelPlan, SourceState } from '#federation/wire/generated/tributary.ts'
import { tinyModel } from '../../testing/fakes.ts'
import { until } from '../../testing/scenario.ts'
import type { TestFleet } from './fleet.ts'

export const TAG = 'oci://registry.example/traffic:latest'

/** `file(0)` is the fleet's first source. */
export const file = (value: number): Buffer => tinyModel(Float32Array.of(value, value, value, value))

export async function listVersions(fleet: TestFleet): Promise<number[]> {
  return (await fleet.state()).versions.map(({ version }) => version)
}

/** Waits until the hub has decided about the planned source. */
export async function waitForSource(fleet: TestFleet): Promise<SourceState | undefined> {
  await until(async () => {
    const { source, history } = await fleet.state()
    return source !== undefined && source.reason !== 'Importing' && history?.reason === ''
  })
  return (await fleet.state()).source
}

/** Stores `bytes`, if given, under the URI, and applies a plan with that source. */
export async function changeSource(
  fleet: TestFleet,
  storageUri: string,
  bytes?: Uint8Array,
  changes: Partial<ModelPlan> = {},
): Promise<SourceState | undefined> {
  if (bytes) fleet.scenario.test.files.set(storageUri, bytes)
  fleet.spec = { ...fleet.spec, storageUri, sourceRevision: undefined, sourceForce: undefined, ...changes }
  await fleet.apply()
  return waitForSource(fleet)
}
