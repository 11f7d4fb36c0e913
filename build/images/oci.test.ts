// GNU tar reads what the writer wrote. The cluster tests import the images into containerd.
import { execFileSync } from 'node:child_process'
import { chmod, mkdir, mkdtemp, readFile, rm, stat, symlink, utimes, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { gunzipSync } from 'node:zlib'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { computeDigest, digestHex } from '#util/digest.ts'
import { packLayer, writeImage } from './oci.ts'

const LONG_NAME = 'n'.repeat(120)

let scratch: string
beforeAll(async () => {
  scratch = await mkdtemp(path.join(tmpdir(), 'tributary-oci-'))
})
afterAll(async () => rm(scratch, { recursive: true, force: true }))

it('gives every entry to root, and lets every user read it', async () => {
  const { file } = await pack(await stage('private', 0o077))
  const listing = execFileSync('tar', ['--list', '--verbose', '--utc', `--file=${file}`], {
    encoding: 'utf8',
  })
  expect(listing.replaceAll(/ +\d+ 1970-01-01 00:00/g, '').split('\n')).toEqual([
    'drwxr-xr-x 0/0 app/',
    'lrwxrwxrwx 0/0 app/link -> run',
    `-rw-r--r-- 0/0 app/${LONG_NAME}`,
    '-rwxr-xr-x 0/0 app/run',
    'drwxrwxrwt 0/0 tmp/',
    '',
  ])
})

it('writes the same archive for any umask, time and path', async () => {
  const first = await stage('first', 0o077)
  const second = await stage('second', 0o002)
  await utimes(path.join(second, 'app/run'), 5, 5)
  expect((await readFile(await build(second))).equals(await readFile(await build(first)))).toBe(true)
})

it('names each blob by its digest, and each layer also by that of its content', async () => {
  const archive = await build(await stage('blobs', 0o022))
  const read = (name: string) => execFileSync('tar', ['--extract', '--to-stdout', `--file=${archive}`, name])
  const readBlob = ({ digest, size }: { digest: string; size: number }): Buffer => {
    const bytes = read(`blobs/sha256/${digestHex(digest)}`)
    expect([computeDigest(bytes), bytes.length]).toEqual([digest, size])
    return bytes
  }
  type Blob = Parameters<typeof readBlob>[0]
  const { manifests } = JSON.parse(read('index.json').toString()) as { manifests: [Blob] }
  const manifest = JSON.parse(readBlob(manifests[0]).toString()) as { config: Blob; layers: Blob[] }
  expect(manifests).toMatchObject([{ annotations: { 'org.opencontainers.image.ref.name': 'example/a:1' } }])
  expect(JSON.parse(readBlob(manifest.config).toString())).toMatchObject({
    architecture: 'arm64',
    config: { User: '7:7', Env: ['PATH=/app'], Entrypoint: ['run'] },
    rootfs: { diff_ids: manifest.layers.map((layer) => computeDigest(gunzipSync(readBlob(layer)))) },
  })
})

it('reuses a layer until its files change or its cache is damaged', async () => {
  const dir = await stage('cached', 0o022)
  const layer = await pack(dir)
  await utimes(layer.file, 5, 5)
  expect(await pack(dir)).toEqual(layer)
  expect((await stat(layer.file)).mtimeMs).toBe(5000)
  await writeFile(layer.file, 'cut off')
  expect(await pack(dir)).toEqual(layer)
  await writeFile(path.join(dir, 'app/run'), 'changed')
  expect((await pack(dir)).digest).not.toBe(layer.digest)
})

it('fails if the directory is missing', async () => {
  await expect(pack(path.join(scratch, 'missing'))).rejects.toThrow(/ENOENT/)
})

async function stage(name: string, umask: number): Promise<string> {
  const dir = path.join(scratch, name)
  for (const child of ['tmp', 'app']) await mkdir(path.join(dir, child), { recursive: true })
  for (const child of ['run', LONG_NAME]) await writeFile(path.join(dir, 'app', child), child)
  await symlink('run', path.join(dir, 'app/link'))
  const modes = { tmp: 0o1777, app: 0o777, 'app/run': 0o777, [`app/${LONG_NAME}`]: 0o666 }
  for (const [file, mode] of Object.entries(modes)) await chmod(path.join(dir, file), mode & ~umask)
  return dir
}

async function pack(dir: string) {
  return await packLayer(dir, `${dir}.tar.gz`)
}

async function build(dir: string): Promise<string> {
  const config = { User: '7:7', Env: ['PATH=/app'], Entrypoint: ['run'] }
  const layers = [await pack(dir)]
  await writeImage(`${dir}.tar`, { reference: 'example/a:1', architecture: 'arm64', layers, config })
  return `${dir}.tar`
}
