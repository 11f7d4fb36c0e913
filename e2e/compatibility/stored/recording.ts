// Reads a recording made by main.ts.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

import type { Packed } from '../folders/packed.ts'
import { RECORDED, type Release } from '../release.ts'

/** By format: the files that the release wrote, and the values that it read from them. */
export type Recording = Record<string, { files: Packed; found: unknown } | undefined>

export const recordingPath = (release: Release): string => join(RECORDED, release, 'stored.json')

export async function readRecording(release: Release): Promise<Recording> {
  return JSON.parse(await readFile(recordingPath(release), 'utf8')) as Recording
}
