// Krew itself does not run here. The expectations follow its validation.go, downloader.go and move.go.
import { globSync } from 'node:fs'
import { chmod, cp, mkdir, mkdtemp, readFile, rename, rm, symlink, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import path from 'node:path'
import { afterEach, beforeEach, expect, it } from 'vitest'
import { parse } from 'yaml'
import { run } from '../common/run.ts'
import { validateReleaseUrl, writeKrewManifest } from './krew.ts'

interface Platform {
  uri: string
  files: { from: string; to: string }[]
  bin: string
}

let dir: string
const inDir = (...parts: string[]): string => path.join(dir, ...parts)

/** The real launcher, and a Node.js that prints its arguments. */
beforeEach(async () => {
  dir = await mkdtemp(path.join(tmpdir(), 'krew-'))
  for (const folder of ['libexec', 'share/licenses'])
    await mkdir(inDir('tributary', folder), { recursive: true })
  await cp(new URL('archive/tributary.sh', import.meta.url), inDir('tributary/bin/tributary'))
  await chmod(inDir('tributary/bin/tributary'), 0o755)
  await writeFile(inDir('tributary/libexec/node'), '#!/bin/sh\necho "$@"\n', { mode: 0o755 })
  await writeFile(inDir('tributary/share/licenses/tributary.txt'), 'Apache')
})
afterEach(() => rm(dir, { recursive: true }))

async function writeManifest(url = ''): Promise<{ spec: { platforms: [Platform] } }> {
  await run('tar', ['--create', '--gzip', '--file=x64.tar.gz', 'tributary'], { cwd: dir })
  const file = await writeKrewManifest(dir, new Map([['amd64', inDir('x64.tar.gz')]]), url)
  expect(path.basename(file)).toBe('tributary.yaml')
  return parse(await readFile(file, 'utf8')) as { spec: { platforms: [Platform] } }
}

it('writes a manifest with the fields that krew requires', async () => {
  const manifest = await writeManifest('https://downloads.example/v1')
  const [sha256] = (await run('sha256sum', [inDir('x64.tar.gz')])).split(' ')
  expect(manifest).toMatchObject({
    apiVersion: 'krew.googlecontainertools.github.com/v1alpha2',
    kind: 'Plugin',
    metadata: { name: 'tributary' },
    spec: {
      version: expect.stringMatching(/^v\d+\.\d+\.\d+$/) as string,
      shortDescription: expect.stringMatching(/^.{1,50}$/) as string,
      platforms: [
        {
          selector: { matchLabels: { os: 'linux', arch: 'amd64' } },
          uri: 'https://downloads.example/v1/x64.tar.gz',
          sha256,
        },
      ],
    },
  })
})

it('starts the program through the link, after the moves that the manifest asks for', async () => {
  const [{ files, bin }] = (await writeManifest()).spec.platforms
  const store = inDir('.krew/store/tributary/v1')
  await mkdir(store, { recursive: true })
  for (const { from, to } of files)
    for (const match of globSync(from, { cwd: dir }))
      await rename(inDir(match), path.join(store, to, match === from ? '' : path.basename(match)))
  await mkdir(inDir('.krew/bin'))
  await symlink(path.join(store, bin), inDir('.krew/bin/kubectl-tributary'))
  expect(await run(inDir('.krew/bin/kubectl-tributary'), ['status'])).toBe(
    `${store}/program/main.mjs status\n`,
  )
  expect(await readFile(path.join(store, 'LICENSE'), 'utf8')).toBe('Apache')
})

it.each([
  ['a link', () => symlink('node', inDir('tributary/libexec/link')), 'cannot unpack'],
  ['two dots', () => writeFile(inDir('tributary/a..b'), ''), 'cannot unpack'],
  ['no launcher', () => rm(inDir('tributary/bin/tributary')), 'lacks tributary/bin/tributary'],
])('refuses an archive with %s', async (_, change, message) => {
  await change()
  await expect(writeManifest()).rejects.toThrow(message)
})

it.each(['downloads.example', 'ftp://a/b', 'https://me:secret@a/b', 'https://a/b?token=secret'])(
  'rejects the address %s without showing a secret',
  (url) => {
    expect(() => validateReleaseUrl(url)).toThrow(/^RELEASE_URL is "(?!.*secret)/)
  },
)
