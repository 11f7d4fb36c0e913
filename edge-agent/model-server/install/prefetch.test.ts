import { mkdtemp, readdir, rm, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { pino } from 'pino'
import { afterEach, beforeEach, expect, it } from 'vitest'

import { digestHex } from '#util/digest.ts'

import { publish } from '../../testing/published-models.ts'
import type { InstallTarget } from './install-version.ts'
import { prefetchUpcoming } from './prefetch.ts'

const { wanted: present } = publish({ version: 1 })
const next = publish({ version: 2 })
const blobs = [next.wanted.manifest, next.manifest.model]
const names = blobs.map(({ digest }) => digestHex(digest))

let downloadFolder: string
let fetched: string[]
beforeEach(async () => {
  downloadFolder = await mkdtemp(join(tmpdir(), 'upcoming-'))
  fetched = []
})
afterEach(async () => rm(downloadFolder, { recursive: true }))

async function pass(model: InstallTarget, failure?: Error): Promise<boolean> {
  const download = async ({ digest }: { digest: string }): Promise<string> => {
    if (failure) throw failure
    fetched.push(digestHex(digest))
    await writeFile(join(downloadFolder, digestHex(digest)), '')
    return ''
  }
  const context = { download, downloadFolder, log: pino({ level: 'silent' }) }
  return await prefetchUpcoming(context, [model], new AbortController().signal)
}

it('downloads the upcoming version once and deletes it when it is no longer upcoming', async () => {
  const early = { ...present, upcoming: { blobs } }
  expect([await pass(early), await pass(early), fetched]).toEqual([true, true, names])
  expect((await readdir(downloadFolder)).toSorted()).toEqual(names.toSorted())
  await pass(present)
  expect(await readdir(downloadFolder)).toEqual([])
})

it('keeps the partial download and returns false when the connection fails', async () => {
  const part = `${names[1]}.partial`
  await writeFile(join(downloadFolder, part), '')
  expect(await pass({ ...present, upcoming: { blobs } }, new Error('link broken'))).toBe(false)
  expect(await readdir(downloadFolder)).toEqual([part])
})
