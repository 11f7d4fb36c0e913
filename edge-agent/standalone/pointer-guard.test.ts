import { generateKeyPairSync } from 'node:crypto'
import { mkdir, mkdtemp, readFile, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { beforeEach, describe, expect, it, vi } from 'vitest'

import { pointTo } from '../testing/pointers.ts'
import { KEYS, publish } from '../testing/published-models.ts'
import { PointerGuard, type PointerGuardOptions } from './pointer-guard.ts'

const V1 = publish({ version: 1 })
const V2 = publish({ version: 2 })
const SIGNED_MS = Date.parse(V2.manifest.created)
const NEW_KEYS = generateKeyPairSync('ed25519')
const warn = vi.fn()

let stateFolder: string
let file: string

beforeEach(async () => {
  stateFolder = await mkdtemp(join(tmpdir(), 'pointer-'))
  file = join(stateFolder, 'pointer.json')
  warn.mockClear()
  return async () => await rm(stateFolder, { recursive: true })
})

async function open(options: Partial<PointerGuardOptions> = {}): Promise<PointerGuard> {
  const model = { namespace: 'city', name: 'traffic' }
  const defaults = { stateFolder, model, keys: [KEYS.publicKey], installed: undefined, log: { warn } }
  return await PointerGuard.open({ ...defaults, ...options })
}

async function judge(guard: PointerGuard, pointer: Uint8Array): Promise<unknown> {
  return await guard.accept(pointer).then(
    () => 'accepted',
    (error: unknown) => (error as { reason?: string }).reason,
  )
}

describe.each(['in the same process', 'after a restart'])('after sequence 20, %s', (when) => {
  it.each([
    ['the same pointer', pointTo(V2, 20), 'accepted'],
    ['a rollback', pointTo(V1, 21), 'accepted'],
    ['an older pointer', pointTo(V1, 19), 'PointerReplayed'],
    ['an older pointer to the same version', pointTo(V2, 19), 'PointerReplayed'],
    ['another version with the same sequence', pointTo(V1, 20), 'PointerReplayed'],
    ['another name', pointTo(publish({ name: 'other' }), 30), 'PointerMismatch'],
    ['another namespace', pointTo(publish({ namespace: 'other' }), 30), 'PointerMismatch'],
    ['another key', pointTo(V1, 30, NEW_KEYS.privateKey), 'PointerUntrusted'],
    ['a manifest in place of a pointer', V1.envelope, 'PointerUntrusted'],
    ['an empty file', new Uint8Array(), 'PointerUntrusted'],
  ])('judges %s', async (_name, pointer, verdict) => {
    const first = await open()
    await first.accept(pointTo(V2, 20))
    const guard = when === 'after a restart' ? await open() : first
    expect(await judge(guard, pointer)).toBe(verdict)
    if (verdict !== 'accepted') expect(guard.last).toMatchObject({ sequence: 20, version: 2 })
    expect(warn).not.toHaveBeenCalled()
  })
})

it.each([undefined, '', '{"formatVersion":1,"envelope":"{}"}'])(
  "falls back to the stored version's signing time, and warns, if the record is %j",
  async (text) => {
    if (text !== undefined) await writeFile(file, text)
    const guard = await open({ installed: V2.manifest })
    expect(warn).toHaveBeenCalledOnce()
    expect(await judge(guard, pointTo(V1, SIGNED_MS - 1))).toBe('PointerReplayed')
    expect(await judge(guard, pointTo(V1, SIGNED_MS + 1))).toBe('accepted')
    expect((await open()).last?.sequence).toBe(SIGNED_MS + 1)
  },
)

it('keeps the sequence while both keys are trusted, and drops it with the key that signed it', async () => {
  await (await open()).accept(pointTo(V2, Number.MAX_SAFE_INTEGER))
  const next = pointTo(V1, 30, NEW_KEYS.privateKey)
  expect(await judge(await open({ keys: [KEYS.publicKey, NEW_KEYS.publicKey] }), next)).toBe(
    'PointerReplayed',
  )
  expect(await judge(await open({ keys: [NEW_KEYS.publicKey] }), next)).toBe('accepted')
})

it('accepts nothing, and keeps the record, if a newer release wrote it', async () => {
  await writeFile(file, '{"formatVersion":2}')
  await expect((await open()).accept(pointTo(V1, 30))).rejects.toThrow('written by a newer release')
  expect(await readFile(file, 'utf8')).toBe('{"formatVersion":2}')
})

it('does not accept a pointer until it is stored', async () => {
  const guard = await open()
  await mkdir(file)
  await expect(guard.accept(pointTo(V2, 20))).rejects.toThrow('EISDIR')
  await rm(file, { recursive: true })
  expect(await judge(guard, pointTo(V1, 19))).toBe('PointerReplayed')
  await guard.accept(pointTo(V2, 20))
  expect(JSON.parse(await readFile(file, 'utf8'))).toEqual({
    formatVersion: 1,
    envelope: String(pointTo(V2, 20)),
  })
})
