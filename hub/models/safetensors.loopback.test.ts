// The format of a version must reach the nodes however the hub came by the version.
import { readFile } from 'node:fs/promises'
import { afterEach, beforeEach, expect, it } from 'vitest'
import type { ModelCompiler } from '#federation/coordinator/compiler.ts'
import { MODEL } from '#federation/coordinator/testing/plans.ts'
import { encodeSafetensors } from '#util/safetensors/file.ts'
import { TestFleet } from '../recovery/testing/fleet.ts'
import { memorySource, tinyCompiler } from '../testing/fakes.ts'
import { MODEL_URI } from '../testing/harness.ts'

const toFile = (data: Uint8Array) => encodeSafetensors([{ name: 'w', dtype: 'F32', shape: [4], data }])

const compiler: ModelCompiler = {
  ...tinyCompiler,
  admit: async () => Promise.resolve({ parameterCount: 4 }),
  compile: async (model) => ({
    manifest: Buffer.from('manifest'),
    trainingStep: Buffer.from('step'),
    evaluation: Buffer.from('test'),
    parameters: (await readFile(model)).subarray(-16),
    trainableCount: 4,
    tensors: [{ shape: [4], trainable: true }],
  }),
  publish: async ({ parameters }) => toFile(await readFile(parameters)),
}

const rollout = (spec: object) => ({ rollout: { rollout: JSON.stringify(spec), steps: [], heldNodes: [] } })

let files: Map<string, Uint8Array>
let fleet: TestFleet
beforeEach(async () => {
  files = new Map([[MODEL_URI, toFile(new Uint8Array(16))]])
  fleet = await TestFleet.start({ compiler, modelSource: memorySource(files) }, rollout({}))
})
afterEach(async () => fleet.stop())

async function expectSafetensors(versions: number[]): Promise<void> {
  expect((await fleet.state()).format).toBe('safetensors')
  const stored = fleet.nodes[0].stored.map(({ manifest }) => [manifest.version, manifest.format])
  expect(stored).toEqual(versions.map((version) => [version, 'safetensors']))
}

it('signs the format of the source and of trained versions, and keeps it across a restart', async () => {
  await fleet.backUp()
  await expectSafetensors([2, 1])
})

it('keeps the format of a recovered version when a rollback signs it again', async () => {
  files.clear()
  await fleet.restore()
  await fleet.applyUntilReady()
  await expect.poll(async () => (await fleet.state()).versions.length).toBe(2)
  const before = fleet.nodes[0].stored[1]?.manifest.created
  fleet.spec = rollout({ version: 1 })
  await fleet.apply()
  await fleet.waitUntilServing(1)
  expect(fleet.nodes[0].stored[0]?.manifest.created).not.toBe(before)
  await expectSafetensors([1, 2])
})

it('keeps the format of versions that are adopted from the nodes', async () => {
  await fleet.restore()
  fleet.recreateObject()
  await fleet.apply()
  await fleet.waitFor(/spec.recovery.adopt/)
  fleet.history.adopt = MODEL
  await fleet.applyUntilReady()
  await fleet.waitUntilServing(2)
  await expectSafetensors([2, 1])
})
