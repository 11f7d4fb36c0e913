import { execFileSync } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import * as fs from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { buffer } from 'node:stream/consumers'
import { setImmediate } from 'node:timers/promises'
import { gunzipSync, gzipSync } from 'node:zlib'
import { pack } from 'tar-stream'
import { afterEach, beforeEach, describe, expect, it } from 'vitest'
import { packArchive } from './archive.ts'
import { PARTS } from './parts.ts'
import { type Backup, openBackup } from './source.ts'
import { createLocalVolume, DESCRIPTION, NO_OBJECTS, saveSnapshot } from './testing/local-volume.ts'
import { replaceVolume, takeSnapshot } from './volume.ts'

let dir: string
beforeEach(() => void (dir = fs.mkdtempSync(join(tmpdir(), 'backup-'))))
afterEach(() => fs.rmSync(dir, { recursive: true }))

function writeFiles(name: string, files: Record<string, string>): string {
  const root = join(dir, name)
  for (const [path, text] of Object.entries(files)) {
    fs.mkdirSync(dirname(join(root, path)), { recursive: true })
    fs.writeFileSync(join(root, path), text)
  }
  return root
}

function readFiles(root: string): Record<string, string> {
  const paths = fs.readdirSync(root, { recursive: true, encoding: 'utf8' })
  const files = paths.filter((path) => fs.statSync(join(root, path)).isFile())
  return Object.fromEntries(files.map((path) => [path, fs.readFileSync(join(root, path), 'utf8')]))
}

async function restore(path: string, root: string): Promise<Backup> {
  await using files = new AsyncDisposableStack()
  const backup = await openBackup(path, PARTS, files)
  if (backup.volume) await replaceVolume(createLocalVolume(root), backup.volume)
  return backup
}

describe('a snapshot', () => {
  it('keeps its instant while the hub replaces, deletes, appends and recycles', async () => {
    const saved = {
      // The script cannot read further until the test has taken this file.
      'blobs/sha256/large': randomBytes(2 ** 20).toString('hex'),
      'campaigns/c/empty': '',
      'campaigns/c/plan.json': 'old plan',
      'campaigns/c/rounds.jsonl': 'round 1\n',
      [`campaigns/c/updates/${'n'.repeat(200)}/a.update`]: 'accepted',
      [`campaigns/c/updates/${'n'.repeat(200)}/update.json`]: '{}',
    }
    const skipped = {
      'campaigns/c/updates/slow/b.update': 'arriving',
      'campaigns/c/plan.json.1.tmp~': 'torn',
      'backup-99999999.tmp~/1': 'abandoned',
      'pushes/p': 'partial',
    }
    const root = writeFiles('volume', { ...saved, ...skipped })
    using snapshot = await takeSnapshot(createLocalVolume(root))
    fs.renameSync(join(root, 'campaigns/c/plan.json.1.tmp~'), join(root, 'campaigns/c/plan.json'))
    fs.appendFileSync(join(root, 'campaigns/c/rounds.jsonl'), 'round 2\n')
    fs.writeFileSync(join(root, `campaigns/c/updates/${'n'.repeat(200)}/a.update`), 'recycled')
    fs.rmSync(join(root, 'campaigns/c/updates'), { recursive: true })
    await saveSnapshot(snapshot, join(dir, 'backup'))
    expect(fs.readdirSync(root)).toEqual(['blobs', 'campaigns', 'pushes'])

    const target = writeFiles('target', { stale: 'x', 'lost+found/kept': 'y', 'restore.tmp~/earlier': 'z' })
    await restore(join(dir, 'backup'), target)
    expect(readFiles(target)).toEqual({ ...saved, 'lost+found/kept': 'y' })
    execFileSync('sh', ['-c', 'mkdir out && cd out && tar -xf ../backup && sha256sum -c SHA256SUMS'], {
      cwd: dir,
    })
  })

  it('has the files of one instant, although they change during its scan', async () => {
    const between = Array.from({ length: 500 }, (_, index) => [`between/${index}`, ''] as const)
    const root = writeFiles('volume', { a: '', ...Object.fromEntries(between), 'z/z': '' })
    const volume = createLocalVolume(root)
    const isPinned = (): boolean =>
      fs
        .readdirSync(root)
        .some((name) => name.startsWith('backup-') && fs.readdirSync(join(root, name)).length > 0)
    const taking = takeSnapshot(volume)
    await setImmediate()
    // Yielding here would give the scan time to finish.
    while (!isPinned());
    // The scan has passed `a`. At no instant is `z` newer than `a`.
    for (const name of ['a', 'z/z']) {
      fs.writeFileSync(join(dir, 'next'), 'new')
      fs.renameSync(join(dir, 'next'), join(root, name))
    }
    using snapshot = await taking
    await snapshot.finish()
    expect(snapshot.entries[0]?.size).toBeGreaterThanOrEqual(snapshot.entries.at(-1)?.size ?? NaN)
  })

  it('leaves nothing on the volume if the connection breaks', async () => {
    const volume = createLocalVolume(writeFiles('volume', { large: 'x'.repeat(2 ** 22) }))
    ;(await takeSnapshot(volume))[Symbol.dispose]()
    await Promise.all(volume.exits)
    expect(fs.readdirSync(volume.root)).toEqual(['large'])
  })

  it('fails the archive if the volume ends early', async () => {
    const read = async function* () {
      yield await Promise.resolve(Buffer.from('ha'))
      throw new Error('the connection was closed')
    }
    const archive = packArchive(DESCRIPTION, NO_OBJECTS, { entries: [{ path: 'half', size: 4 }], read })
    await expect(buffer(archive)).rejects.toThrow('the connection was closed')
  })
})

describe('a restore', () => {
  const content = Buffer.from('the weights of version 2')
  function build({ path = 'model', description = DESCRIPTION } = {}): Promise<Buffer> {
    const read = async function* () {
      yield await Promise.resolve(content)
    }
    return buffer(packArchive(description, NO_OBJECTS, { entries: [{ path, size: content.length }], read }))
  }
  const changeTar = async (change: (tar: Buffer) => Buffer) => gzipSync(change(gunzipSync(await build())))
  function buildSymlink(): Promise<Buffer> {
    const tar = pack()
    tar.entry({ name: 'backup.json' }, JSON.stringify(DESCRIPTION))
    tar.entry({ name: 'volume/out', type: 'symlink', linkname: '/etc' })
    tar.finalize()
    return buffer(tar as AsyncIterable<Buffer>).then(gzipSync)
  }

  it.each<[string, () => Promise<Buffer>, string]>([
    ['an empty file', () => Promise.resolve(Buffer.alloc(0)), 'truncated, damaged or still encrypted'],
    ['an encrypted file', () => Promise.resolve(Buffer.from('age-encryption.org/v1')), 'still encrypted'],
    ['a file without its last byte', async () => (await build()).subarray(0, -1), 'truncated'],
    ['half a file', async () => (await build()).subarray(0, 250), 'truncated'],
    [
      'a tar file that ends between entries',
      () => changeTar((tar) => tar.subarray(0, tar.indexOf('SHA256SUMS'))),
      'lacks SHA256SUMS',
    ],
    [
      'a changed byte',
      () => changeTar((tar) => tar.fill('3', tar.indexOf(content), tar.indexOf(content) + 1)),
      'volume/model does not match',
    ],
    [
      'a newer format',
      () => build({ description: { ...DESCRIPTION, formatVersion: 2 } }),
      'format version 2',
    ],
    ['a path that leaves the volume', () => build({ path: 'a/../../b' }), 'is not inside the volume'],
    ['a symbolic link', buildSymlink, 'has the type symlink'],
  ])('rejects %s', async (_, create, message) => {
    fs.writeFileSync(join(dir, 'backup'), await create())
    await using files = new AsyncDisposableStack()
    await expect(openBackup(join(dir, 'backup'), PARTS, files)).rejects.toThrow(message)
  })

  it('keeps the old files if the transfer breaks', async () => {
    const volume = createLocalVolume(writeFiles('volume', { old: 'kept' }))
    const bytes = (async function* () {
      yield await Promise.resolve(content)
      throw new Error('unreadable')
    })()
    await expect(
      replaceVolume(volume, { entries: [{ path: 'new', size: content.length }], bytes }),
    ).rejects.toThrow('unreadable')
    await Promise.all(volume.exits)
    expect(readFiles(volume.root)).toMatchObject({ old: 'kept' })
  })

  it('reads a directory that was made with kubectl and tar', async () => {
    const print = (value: object): string => `${JSON.stringify(value, undefined, 4)}\n`
    // JSON leaves a line separator unescaped, and it must not start a document.
    const named = (kind: string) => ({ apiVersion: 'v1', kind, metadata: { name: 'a' }, note: '\u2028{' })
    const list = (...kinds: string[]) => print({ apiVersion: 'v1', items: kinds.map(named), kind: 'List' })
    const old = writeFiles('old', {
      'values.yaml': 'hub: {}',
      'secrets.json': list('Secret'),
      'objects.json':
        print(named('Namespace')) + print(named('ConfigMap')) + list() + list('EdgeModel', 'FederatedRound'),
    })
    const root = writeFiles('volume', { 'format.json': '{}', 'blobs/sha256/a': 'pushed' })
    fs.linkSync(join(root, 'blobs/sha256/a'), join(root, 'linked'))
    fs.mkdirSync(join(root, 'lost+found'))
    execFileSync('tar', ['-czf', join(old, 'hub.tar.gz'), '-C', root, '.'])
    const target = writeFiles('target', { stale: 'x' })
    const { secrets, objects } = await restore(old, target)
    expect([...secrets, ...objects].map(({ kind }) => kind)).toEqual([
      'Secret',
      'Namespace',
      'ConfigMap',
      'EdgeModel',
      'FederatedRound',
    ])
    expect(readFiles(target)).toEqual(readFiles(root))
  })
})
