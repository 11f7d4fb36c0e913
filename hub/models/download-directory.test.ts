import { mkdtempDisposable, readdir, readFile, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, it } from 'vitest'
import { DownloadDirectory } from './download-directory.ts'

it('gives concurrent downloads separate files, and a retry the kept one', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'downloads-'))
  const directory = await DownloadDirectory.open(dir.path)
  const [first, second] = await Promise.all([directory.acquire(['a']), directory.acquire(['a'])])
  await writeFile(first.path, 'first')
  await writeFile(second.path, 'second')
  await first.release(true)
  await second.release(false)
  expect(await readFile((await directory.acquire(['a'])).path, 'utf8')).toBe('first')
  expect(await readdir(dir.path)).toHaveLength(1)
})

it('removes abandoned downloads, also those from before a restart', async () => {
  await using dir = await mkdtempDisposable(join(tmpdir(), 'downloads-'))
  await (await DownloadDirectory.open(dir.path)).acquire(['before'])
  const directory = await DownloadDirectory.open(dir.path, 0)
  await (await directory.acquire(['after'])).release(true)
  await expect.poll(async () => readdir(dir.path), { timeout: 30_000 }).toEqual([])
})
