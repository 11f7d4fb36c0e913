// Measures server CPU seconds per GB of updates, from socket to merged model, in the second round. The hub runs as
// deployed (TLS, validation, persistence); the peer receives into memory over gRPC and merges with Flower.
import { mkdir, mkdtemp, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { HUB_SERVER_NAME } from '#federation/wire/protocol.ts'
import { row, type Row } from '#build/report/rows.ts'
import { BenchHub, writeKeys, type Keys } from './campaign.ts'
import { measureBest, Driver } from './driver.ts'
import type { MergingOptions } from './merging.ts'

const UPDATES = 20
const VALUES = 10_000_000
const GIGABYTES = (UPDATES * VALUES * 4) / 1e9
const PEERS = join(import.meta.dirname, 'peers')

export async function wireRows({ python, folder, rounds }: MergingOptions): Promise<Row[]> {
  await mkdir(folder, { recursive: true })
  const keys = await writeKeys(folder)
  const best = await measureBest(Math.max(1, Math.floor(rounds / 3)), {
    hub: async () => measureHub(folder, keys),
    tls: async () => measurePeer(python, keys),
    plain: async () => measurePeer(python, undefined),
  })
  const perGigabyte = (name: string): number => (best[name] ?? Number.NaN) / GIGABYTES
  return [
    { peer: 'tls', name: 'both with TLS' },
    { peer: 'plain', name: 'Python without TLS' },
  ].map(({ peer, name }) =>
    row({
      name: `receiving and merging against Python gRPC and Flower, ${name}`,
      value: perGigabyte(peer) / perGigabyte('hub'),
      goal: 3,
      note: `${perGigabyte('hub').toFixed(2)} against ${perGigabyte(peer).toFixed(2)} server CPU seconds per GB; second round of each; only Tributary hashes every update (SHA-256, about 0.6 s) and persists it before acknowledging; TLS decryption in Node.js takes another 0.7 s`,
    }),
  )
}

async function measureHub(folder: string, keys: Keys): Promise<number> {
  const hubDir = await mkdtemp(join(folder, 'wire-'))
  const hub = await BenchHub.start(hubDir, keys, { participants: UPDATES, values: VALUES })
  try {
    const round = async (): Promise<void> => {
      for (const node of hub.participants) await hub.send(node)
      await hub.waitUntilMerged()
    }
    await round()
    await hub.nextRound()
    const before = await hub.seconds()
    await round()
    return (await hub.seconds()) - before
  } finally {
    await hub.stop()
    await rm(hubDir, { recursive: true, force: true })
  }
}

async function measurePeer(python: string, keys: Keys | undefined): Promise<number> {
  const serverKeys = keys ? [keys.paths.key, keys.paths.certificate] : []
  const server = await Driver.start(python, [join(PEERS, 'receive.py'), ...serverKeys])
  const address = `127.0.0.1:${server.ready.port ?? 0}`
  const clientKeys = keys ? [keys.paths.authority, HUB_SERVER_NAME] : []
  const size = [String(UPDATES), String(VALUES)]
  const client = await Driver.start(python, [join(PEERS, 'send.py'), address, ...size, ...clientKeys])
  try {
    await client.request('send')
    const before = await server.seconds('merge')
    await client.request('send')
    return (await server.seconds('merge')) - before
  } finally {
    await Promise.all([client.stop(), server.stop()])
  }
}
