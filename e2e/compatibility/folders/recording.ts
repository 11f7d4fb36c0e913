// Reads a recording made by main.ts: a release's mid-campaign state directories and its final results.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

import { RECORDED } from '../release.ts'
import type { Packed } from './packed.ts'

export interface Expected {
  /** Time of the snapshot. */
  readonly unixMs: number
  /** Digest of the open round's merged parameters. */
  readonly merged: string
  /** The parameters after the next round. In that round, the nodes start from their stored state. */
  readonly next: number[]
  readonly versions: { readonly version: number; readonly digest: string }[]
  /** Public key that verifies the agent's installed versions. */
  readonly signingKey: string
}

export interface Recording {
  /** All state directories of the installation while the round is open. */
  readonly collecting: Packed
  /** The hub's volume after the round is committed and before it is merged. */
  readonly committed: Packed
  readonly expected: Expected
}

export async function readRecording(commit: string): Promise<Recording> {
  const read = async (part: keyof Recording): Promise<unknown> =>
    JSON.parse(await readFile(join(RECORDED, commit, `${part}.json`), 'utf8'))
  const [collecting, committed, expected] = await Promise.all([
    read('collecting'),
    read('committed'),
    read('expected'),
  ])
  return { collecting, committed, expected } as Recording
}
