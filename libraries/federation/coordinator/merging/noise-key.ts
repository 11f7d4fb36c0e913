// The secret from which a merge's noise is derived. It is durable before the merge begins, so a merge that is repeated
// after a crash adds the same noise: two results with different noise could be averaged. Anyone with the key can
// subtract the noise, so it is deleted as soon as no merge can need it.
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import * as z from 'zod'
import { computeDigest } from '#util/digest.ts'
import { fsyncPath } from '#util/files/durable.ts'
import { formatVersion } from '#util/files/format-version.ts'
import { readRecord, writeRecord } from '#util/files/records.ts'
import type { Campaign } from '../campaign/campaign.ts'
import type { Round } from '../campaign/round.ts'
import { getNodesGuarantee } from '../plan/protection.ts'

export const NOISE_KEY_FILE = 'noise-key.json'

const NoiseKeyRecord = z.object({ formatVersion, inputs: z.string(), key: z.base64() })

/** Rounds whose key this process has deleted. */
const cleared = new WeakSet<Round>()

/**
 * A key belongs to one set of updates. A backup that was copied file by file can pair it with another, and the same
 * noise on two different sums would reveal their difference.
 */
export async function loadOrCreateNoiseKey(round: Round, createKey: () => Uint8Array): Promise<Uint8Array> {
  const stored = await readNoiseKey(round)
  if (stored) return stored
  const key = createKey()
  const record = { formatVersion: 1, inputs: digestInputs(round), key: Buffer.from(key).toString('base64') }
  await writeRecord(join(round.directory, NOISE_KEY_FILE), record)
  return key
}

/** Undefined if the round's next merge would draw new noise. */
export async function readNoiseKey(round: Round): Promise<Uint8Array | undefined> {
  const stored = await readRecord(join(round.directory, NOISE_KEY_FILE), NoiseKeyRecord)
  return stored?.inputs === digestInputs(round) ? Buffer.from(stored.key, 'base64') : undefined
}

function digestInputs({ attempt: { base, clippingNorm }, commit }: Round): string {
  const updates = commit?.updates.map(({ participant, digest, through }) => [participant, digest, through])
  return computeDigest(Buffer.from(JSON.stringify([base.digest, clippingNorm, updates])))
}

/** Deletes the keys of merged rounds and of a failed campaign, including any that a crash left behind. */
export async function dropNoiseKeys({ plan, rounds, failure }: Campaign): Promise<void> {
  if (!getNodesGuarantee(plan)) return
  for (const round of [...rounds.values()]) {
    if (cleared.has(round) || !(round.result ?? failure)) continue
    await rm(join(round.directory, NOISE_KEY_FILE), { force: true })
    await fsyncPath(round.directory)
    cleared.add(round)
  }
}
