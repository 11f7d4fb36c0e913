import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { basename, join } from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { Spool, SPOOL_LIMITS, type UploadKey } from './spool.ts'

let root: string
let nowMs: number
let free: number
let spool: Spool

const createSpool = (): Spool =>
  new Spool(root, { clock: { now: () => nowMs }, freeBytes: () => Promise.resolve(free) })
const key = (changes: Partial<UploadKey> = {}): UploadKey => ({
  namespace: 'plant',
  modelUid: 'uid',
  user: 'ada',
  digest: 'sha256:0',
  size: 100,
  ...changes,
})
const listFiles = (): Promise<string[]> => readdir(join(root, 'pushes'))
const fill = async (count: number, vary: (id: string) => Partial<UploadKey>): Promise<void> => {
  for (let index = 0; index < count; index++) await spool.open(key(vary(`n${index}`)))
}

beforeEach(async () => {
  root = await mkdtemp(join(tmpdir(), 'tributary-spool-'))
  nowMs = 0
  free = Infinity
  spool = createSpool()
})
afterEach(() => rm(root, { recursive: true }))

it('continues an upload after a restart, and deletes files of another layout', async () => {
  const upload = await spool.open(key())
  await spool.append(upload, Buffer.alloc(40))
  await writeFile(upload.path.replace(/v1$/, 'v2'), 'x')
  const restarted = createSpool()
  await restarted.load()
  expect((await restarted.open(key())).received).toBe(40)
  expect(await listFiles()).toEqual([basename(upload.path)])
})

it.each([{ user: 'bob' }, { modelUid: 'recreated' }, { digest: 'sha256:1' }, { size: 101 }])(
  'does not continue the upload for %o',
  async (changes) => {
    await spool.append(await spool.open(key()), Buffer.alloc(40))
    expect((await spool.open(key(changes))).received).toBe(0)
  },
)

it("limits a namespace's uploads without blocking or evicting those of another", async () => {
  const other = await spool.open(key({ namespace: 'office' }))
  nowMs += SPOOL_LIMITS.idleMs
  await fill(SPOOL_LIMITS.uploadsPerNamespace, (user) => ({ user }))
  await expect(spool.open(key())).rejects.toThrow('namespace plant has 4 pushes in progress')
  expect(await listFiles()).toContain(basename(other.path))
})

it('limits all uploads, until one is idle', async () => {
  await fill(SPOOL_LIMITS.uploads, (namespace) => ({ namespace }))
  await expect(spool.open(key())).rejects.toThrow('the hub has 16 pushes in progress')
  nowMs += SPOOL_LIMITS.idleMs
  await spool.open(key())
  expect(await listFiles()).toHaveLength(SPOOL_LIMITS.uploads)
})

it('leaves a reserve on the disk, and counts what other uploads will still write', async () => {
  free = SPOOL_LIMITS.reserveBytes + 399
  await spool.open(key())
  await expect(spool.open(key({ user: 'bob' }))).rejects.toMatchObject({ reason: 'DiskFull' })
  free += 1
  expect((await spool.open(key({ user: 'bob' }))).received).toBe(0)
})

it('expires an abandoned upload, but not one that is being imported', async () => {
  await spool.open(key())
  const busy = Object.assign(await spool.open(key({ user: 'bob' })), { isBusy: true })
  nowMs += SPOOL_LIMITS.expiryMs - 1
  expect(await spool.removeExpired()).toBe(0)
  nowMs += 1
  expect(await spool.removeExpired()).toBe(1)
  expect(await listFiles()).toEqual([basename(busy.path)])
})
