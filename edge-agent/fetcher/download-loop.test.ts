import { expect, it } from 'vitest'

import { DownloadError } from '#federation/wire/blob-files.ts'
import { installWhileFetching } from './download-loop.ts'
import type { SyncResult } from '../model-server/sync-protocol.ts'

const never = new AbortController().signal

/** A fake node whose transfers complete only when the test resolves them. */
class FakeNode {
  readonly present = new Set<string>()
  readonly transfers = new Map<string, PromiseWithResolvers<string>>()
  readonly refused: string[] = []
  /** If true, the installer does not see completed downloads. */
  losesDownloads = false

  install(wanted: readonly string[], signal = never): Promise<boolean> {
    const pass = async (failures: readonly { digest: string; message: string }[]): Promise<SyncResult> => {
      this.refused.splice(0, Infinity, ...failures.map(({ digest, message }) => `${digest}: ${message}`))
      const known = [...this.present, ...failures.map(({ digest }) => digest)]
      const missing = wanted
        .filter((digest) => !known.includes(digest))
        .map((digest) => ({ digest, size: 1 }))
      return await Promise.resolve({ complete: this.present.size === wanted.length, missing })
    }
    const download = async ({ digest }: { digest: string }, _: unknown, ending: AbortSignal) => {
      const transfer = Promise.withResolvers<string>()
      ending.addEventListener('abort', () => transfer.reject(new Error('ended')))
      this.transfers.set(digest, transfer)
      return await transfer.promise.finally(() => this.transfers.delete(digest))
    }
    return installWhileFetching(pass, download, signal)
  }

  complete(digest: string): void {
    if (!this.losesDownloads) this.present.add(digest)
    this.transfers.get(digest)?.resolve(digest)
  }

  inFlight = () => [...this.transfers.keys()]
}

it('keeps downloading other blobs while one transfer hangs', async () => {
  const node = new FakeNode()
  const stop = new AbortController()
  const installing = node.install(['slow', 'a', 'b', 'c', 'd'], stop.signal)
  await expect.poll(node.inFlight).toEqual(['slow', 'a', 'b'])
  node.complete('a')
  await expect.poll(node.inFlight).toEqual(['slow', 'b', 'c'])
  for (const digest of ['b', 'c']) node.complete(digest)
  await expect.poll(node.inFlight).toEqual(['slow', 'd'])
  node.complete('d')
  await expect.poll(node.inFlight).toEqual(['slow'])
  stop.abort(new Error('desired state changed'))
  await expect(installing).rejects.toThrow('desired state changed')
  expect(node.inFlight()).toEqual([])
})

it('installs the available blobs and reports why the others failed', async () => {
  const node = new FakeNode()
  const installing = node.install(['a', 'b'])
  await expect.poll(node.inFlight).toEqual(['a', 'b'])
  node.transfers.get('a')?.reject(new DownloadError('BlobUnknown', 'the hub has no a'))
  node.complete('b')
  expect(await installing).toBe(false)
  expect(node.refused).toEqual(['a: the hub has no a'])
  const again = node.install(['a', 'b'])
  await expect.poll(node.inFlight).toEqual(['a'])
  node.complete('a')
  expect(await again).toBe(true)
})

it('fails instead of looping when a downloaded blob is still missing', async () => {
  const node = new FakeNode()
  node.losesDownloads = true
  const installing = node.install(['a'])
  await expect.poll(node.inFlight).toEqual(['a'])
  node.complete('a')
  expect(await installing).toBe(false)
  expect(node.refused).toEqual([expect.stringContaining('check that both use the same state directory')])
})

it('downloads a file again, without a failure, if another model has taken it', async () => {
  let waiting = 3
  const downloads: string[] = []
  const sync = async (failures: readonly unknown[]): Promise<SyncResult> => {
    expect(failures).toEqual([])
    const missing = Array.from({ length: waiting }, () => ({ digest: 'a', size: 1 }))
    return await Promise.resolve({ complete: waiting === 0, missing })
  }
  const download = async ({ digest }: { digest: string }): Promise<string> => {
    downloads.push(digest)
    waiting -= 1
    return await Promise.resolve(digest)
  }
  expect(await installWhileFetching(sync, download, never)).toBe(true)
  expect(downloads).toEqual(['a', 'a', 'a'])
})
