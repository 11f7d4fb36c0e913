// The short form of `make faults T=e2e/faults/arm64`.
import { mkdtemp, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { run } from '#build/common/run.ts'
import { computeDigests } from './digests/compute.ts'
import { buildForArm64, type EdgeBuild } from './edge-build.ts'
import { createEmulator, type Emulator } from './emulator.ts'
import { runMixedFleet } from './mixed-fleet.ts'

/** Emulation is slow on a loaded machine, and the first run downloads QEMU, Node.js and a cross compiler. */
const TIMEOUT_MS = 20 * 60_000

let dir: string
let emulator: Emulator
let build: EdgeBuild
beforeAll(async () => {
  dir = await mkdtemp(path.join(tmpdir(), 'tributary-arm64-'))
  emulator = await createEmulator(dir)
  build = await buildForArm64(path.join(dir, 'app'))
}, TIMEOUT_MS)
afterAll(async () => rm(dir, { recursive: true, force: true }))

it('encodes, decodes and merges to the same bits on ARM64', { timeout: TIMEOUT_MS }, async () => {
  const printed = await run(emulator.node, [build.digests], { timeoutMs: TIMEOUT_MS })
  expect(JSON.parse(printed)).toEqual({ architecture: 'arm64', digests: await computeDigests() })
})

it('trains and serves in a fleet of x64 and ARM64 nodes', { timeout: TIMEOUT_MS }, async () => {
  const transfer = { upload: { codec: { type: 'Int8' } }, download: { type: 'Int8' } }
  const { status, log, difference } = await runMixedFleet({
    dir: path.join(dir, 'fleet'),
    arm64: [emulator.node, build.edge],
    spec: { rounds: 1, transfer },
  })
  expect(status.history).toMatchObject([{ round: 1, updates: 2, evaluations: 2 }])
  expect(log).toContain('loaded native optimizer kernels')
  expect(log).toContain('built model version from delta')
  expect(difference).toBeLessThan(1e-5)
})
