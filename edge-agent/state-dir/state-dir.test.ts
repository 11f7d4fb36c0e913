// Tests ownership, locking and cleanup of a campaign's directory on a node.
import { chown, mkdir, mkdtemp, readdir, rm, stat, symlink, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { DirectoryLock } from './lock.ts'
import { withExclusiveDir } from './exclusive.ts'
import {
  type PrepareOptions,
  ensureOwnedDir,
  prepareCampaignDir,
  findDirProblem,
  shareDir,
} from './prepare.ts'

const log = pino({ level: 'silent' })
const USER = process.getuid?.() ?? 0
const CAMPAIGN = 'f0000000-0000-4000-8000-00000000000a'
const DAY_MS = 86_400_000

let campaignsFolder: string
beforeEach(async () => {
  campaignsFolder = await mkdtemp(join(tmpdir(), 'campaigns-'))
})
afterEach(async () => {
  await rm(campaignsFolder, { recursive: true })
})

const prepare = async (changes: Partial<PrepareOptions> = {}): Promise<string> =>
  await prepareCampaignDir({
    campaignsFolder,
    campaign: CAMPAIGN,
    deleted: [],
    owner: USER,
    keepDays: 30,
    now: Date.now(),
    log,
    ...changes,
  })

async function createDir(name: string): Promise<string> {
  const folder = join(campaignsFolder, name)
  await mkdir(folder)
  return folder
}

it("shares a handover directory with the training pod's group, and with no other user", async () => {
  const folder = await createDir('handover')
  const group = USER === 0 ? 65_532 : (process.getgid?.() ?? 0)
  await shareDir(folder, group)
  expect(await stat(folder)).toMatchObject({ uid: USER, gid: group, mode: 0o40770 })
})

describe('preparing a campaign directory', () => {
  const folder = { isDirectory: () => true }
  it.each([
    {
      name: 'an empty directory created by the kubelet',
      facts: { ...folder, uid: 0 },
      entries: [],
      want: undefined,
    },
    {
      name: 'a directory owned by the training user',
      facts: { ...folder, uid: 65_532 },
      entries: ['state'],
      want: undefined,
    },
    {
      name: 'a non-empty directory owned by root',
      facts: { ...folder, uid: 0 },
      entries: ['etc'],
      want: 'belongs to root and holds 1 files; expected user 65532, or an empty directory',
    },
    {
      name: 'a directory owned by another user',
      facts: { ...folder, uid: 1000 },
      entries: [],
      want: 'belongs to user 1000; expected user 65532, or an empty directory owned by root',
    },
    {
      name: 'a regular file',
      facts: { isDirectory: () => false, uid: 65_532 },
      entries: [],
      want: 'is not a directory',
    },
  ])('validates $name (problem: $want)', ({ facts, entries, want }) => {
    expect(findDirProblem(facts, entries, 65_532)).toBe(want)
  })

  it('creates the directory with mode 0700 and preserves its contents on a second run', async () => {
    const path = await prepare()
    const { uid, mode } = await stat(path)
    expect([uid, mode & 0o777]).toEqual([USER, 0o700])
    await writeFile(join(path, 'state'), 'x')
    expect(await prepare()).toBe(path)
    expect(await readdir(path)).toEqual(['state'])
  })

  it.runIf(USER === 0)(
    'makes the training user the owner of a directory that the kubelet created',
    async () => {
      const path = await createDir(CAMPAIGN)
      await prepare({ owner: 12_345 })
      const { uid, gid, mode } = await stat(path)
      expect([uid, gid, mode & 0o777]).toEqual([12_345, 12_345, 0o700])
    },
  )

  it.runIf(USER === 0)(
    'rejects a directory that another user owns, and names the directory in the error',
    async () => {
      await chown(await createDir(CAMPAIGN), 12_345, 12_345)
      await expect(prepare({ owner: 65_532 })).rejects.toThrow(
        `${join(campaignsFolder, CAMPAIGN)} belongs to user 12345; expected user 65532`,
      )
    },
  )

  it('leaves sibling directories untouched if no campaign is given', async () => {
    const long = new Date(0)
    await utimes(await createDir('old'), long, long)
    expect(await ensureOwnedDir(join(campaignsFolder, 'city_gateway'), USER)).toMatch(/city_gateway$/)
    expect((await readdir(campaignsFolder)).sort()).toEqual(['city_gateway', 'old'])
  })

  it("keeps a model's record of trained samples for 400 days, and its own for ever", async () => {
    const histories = await createDir('.history')
    for (const [name, days] of Object.entries({ own: 500, recent: 399, old: 401 })) {
      const time = new Date(Date.now() - days * DAY_MS)
      await utimes(await createDir(`.history/${name}`), time, time)
    }
    await prepare({ history: 'own' })
    expect((await readdir(histories)).sort()).toEqual(['own', 'recent'])
  })

  it('rejects a symbolic link, even to a directory', async () => {
    const elsewhere = await mkdtemp(join(tmpdir(), 'elsewhere-'))
    await symlink(elsewhere, join(campaignsFolder, CAMPAIGN))
    await expect(prepare()).rejects.toThrow('is not a directory')
    await rm(elsewhere, { recursive: true })
  })
})

describe("cleanup of other campaigns' directories", () => {
  const long = new Date(Date.now() - 31 * DAY_MS)

  async function createStaleDir(name: string, used: Date, withLock = true): Promise<string> {
    const folder = await createDir(name)
    await mkdir(join(folder, 'state'))
    await writeFile(join(folder, 'state', 'vector'), 'x')
    if (withLock) {
      DirectoryLock.tryAcquire(folder, Date.now)?.release()
      await utimes(join(folder, 'lock'), used, used)
    }
    await utimes(folder, long, long)
    return folder
  }

  it('removes directories that were unused for keepDays', async () => {
    await createStaleDir('old', long)
    await createStaleDir('old-without-lock', long, false)
    await createStaleDir('used', new Date(Date.now() - 29 * DAY_MS))
    await prepare()
    expect((await readdir(campaignsFolder)).sort()).toEqual([CAMPAIGN, 'used'].sort())
  })

  it("removes the directories of deleted campaigns, including their edge controllers' directories", async () => {
    const now = new Date()
    await mkdir(join(campaignsFolder, '.controllers', 'north'), { recursive: true })
    for (const name of ['deleted', 'unknown', '.controllers/north/deleted', '.controllers/north/unknown'])
      await createStaleDir(name, name.includes('unknown') ? long : now)
    await utimes(join(campaignsFolder, 'unknown', 'lock'), now, now)
    await prepare({ deleted: ['deleted', 'never-here', CAMPAIGN] })
    expect((await readdir(campaignsFolder)).sort()).toEqual(['.controllers', CAMPAIGN, 'unknown'].sort())
    expect(await readdir(join(campaignsFolder, '.controllers', 'north'))).toEqual(['unknown'])
  })

  it.each(['releases.json', 'unmasked.json'])('keeps %s until the campaign is deleted', async (file) => {
    const folder = await createStaleDir('old', long)
    await writeFile(join(folder, file), '{}')
    await utimes(folder, long, long)
    await prepare()
    expect((await readdir(folder)).sort()).toEqual(['lock', file])
    await prepare({ deleted: ['old'] })
    expect(await readdir(campaignsFolder)).toEqual([CAMPAIGN])
  })

  it('removes the caches of other campaigns, unless their directories are locked', async () => {
    const names = ['stopped', 'running']
    for (const name of names) await mkdir(join(await createDir(name), 'cache'))
    const lock = DirectoryLock.tryAcquire(join(campaignsFolder, 'running'), Date.now)
    await prepare()
    lock?.release()
    const entries = await Promise.all(names.map((name) => readdir(join(campaignsFolder, name))))
    expect(entries.map((found) => found.includes('cache'))).toEqual([false, true])
  })

  it('keeps the directory of a deleted campaign while it is locked', async () => {
    const lock = DirectoryLock.tryAcquire(await createDir('deleted'), Date.now)
    await prepare({ deleted: ['deleted'] })
    expect(await readdir(campaignsFolder)).toContain('deleted')
    lock?.release()
  })

  it('keeps an expired directory until its lock is released', async () => {
    const folder = await createStaleDir('old', long)
    const lock = DirectoryLock.tryAcquire(folder, Date.now)
    await utimes(join(folder, 'lock'), long, long)
    await utimes(folder, long, long)
    await prepare()
    expect(await readdir(campaignsFolder)).toContain('old')
    lock?.release()
    await prepare()
    expect(await readdir(campaignsFolder)).not.toContain('old')
  })

  it('ignores files, symbolic links and names that are not campaign UIDs', async () => {
    await writeFile(join(campaignsFolder, 'file'), '')
    await symlink('/nowhere', join(campaignsFolder, 'link'))
    await utimes(await createDir('lost+found'), long, long)
    await prepare()
    expect((await readdir(campaignsFolder)).sort()).toEqual([CAMPAIGN, 'file', 'link', 'lost+found'].sort())
  })
})

describe('withExclusiveDir', () => {
  const options = { log, signal: new AbortController().signal, now: Date.now, waitMs: 0 }

  it('rejects a second user of the directory', async () => {
    await withExclusiveDir(campaignsFolder, options, async () => {
      await expect(withExclusiveDir(campaignsFolder, options, async () => 'second')).rejects.toThrow(
        `${campaignsFolder} is in use by another pod on this node`,
      )
    })
    expect(await withExclusiveDir(campaignsFolder, options, async () => 'third')).toBe('third')
  })

  it('starts once the previous holder releases the lock', async () => {
    const first = DirectoryLock.tryAcquire(campaignsFolder, Date.now)
    const waiting = withExclusiveDir(campaignsFolder, { ...options, waitMs: 60_000 }, async () => 'second')
    first?.release()
    expect(await waiting).toBe('second')
  })

  it("stops waiting on abort and rejects with the signal's reason", async () => {
    const first = DirectoryLock.tryAcquire(campaignsFolder, Date.now)
    const controller = new AbortController()
    const waiting = withExclusiveDir(
      campaignsFolder,
      { log, signal: controller.signal, now: Date.now, waitMs: 60_000 },
      async () => 'second',
    )
    controller.abort(new Error('received SIGTERM'))
    await expect(waiting).rejects.toThrow('received SIGTERM')
    first?.release()
  })

  it('empties the directory after success and preserves it after a failure', async () => {
    const path = join(campaignsFolder, 'outbox')
    const failing = withExclusiveDir(campaignsFolder, options, async () => {
      await mkdir(path)
      throw new Error('stopped')
    })
    await expect(failing).rejects.toThrow('stopped')
    expect((await readdir(campaignsFolder)).sort()).toEqual(['lock', 'outbox'])
    await withExclusiveDir(campaignsFolder, options, async () => 'finished')
    expect(await readdir(campaignsFolder)).toEqual(['lock'])
  })
})
