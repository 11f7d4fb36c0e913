// Runs the current programs on state directories that a release wrote mid-campaign (see main.ts). No accepted update
// may be lost, which the digest of the merged parameters shows. Equal bits are not promised, so if a change of the merge
// alters them, compare the parameters with a tolerance instead.
import { stat } from 'node:fs/promises'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { relativeDistance } from '#e2e/faults/tiers/distance.ts'
import { computeDigest } from '#util/digest.ts'
import { findStablePort } from '#federation/wire/testing/stable-port.ts'

import { PRESENT, RELEASES } from '../release.ts'
import {
  NODES,
  OPEN_ROUND,
  buildPlan,
  WITH_FINISHED_UPDATE,
  WITHOUT_EVALUATION,
} from '../testing/campaign.ts'
import { Site } from '../testing/site.ts'
import { unpack } from './packed.ts'
import { type Recording, readRecording } from './recording.ts'

/** The tests start a dozen processes, possibly on a busy machine. */
const TIMEOUT_MS = 15 * 60_000
/** Training results differ in the last bits between CPUs. Merging is exact. */
const TRAINING_TOLERANCE = 1e-3

let site: Site
afterEach(async () => {
  await site.close()
})

/**
 * Returns the inodes of the update files that the nodes have not sent yet. A changed inode shows that the node trained
 * again.
 */
async function readUpdateInodes(): Promise<number[]> {
  const path = (node: string): string => join(site.folder, `node-${node}`, 'work', 'outbox', 'update.json')
  return await Promise.all(WITH_FINISHED_UPDATE.map(async (node) => (await stat(path(node))).ino))
}

describe.each(RELEASES)('state directories written by release %s', { timeout: TIMEOUT_MS }, (release) => {
  let recording: Recording
  beforeEach(async () => {
    recording = await readRecording(release)
    site = await Site.open(recording.expected.unixMs)
  })

  it('completes an open round from the state stored by the hub, controllers and nodes', async () => {
    const { collecting, expected } = recording
    await unpack(collecting, site.folder)
    const trained = await readUpdateInodes()
    await site.startHub(PRESENT)
    await site.apply(buildPlan(OPEN_ROUND, NODES, WITHOUT_EVALUATION))
    for (const zone of ['east', 'west'] as const) await site.startController(PRESENT, zone)
    for (const node of WITH_FINISHED_UPDATE) await site.startPod(PRESENT, node)
    expect(await site.waitForMerge(OPEN_ROUND)).toBe(expected.merged)
    expect(await readUpdateInodes()).toEqual(trained)

    await site.waitForRound(OPEN_ROUND)
    await site.apply(buildPlan(OPEN_ROUND + 1, WITH_FINISHED_UPDATE))
    const next = await site.fetchBlob(await site.waitForMerge(OPEN_ROUND + 1), 'edge-f')
    const parameters = new Float32Array(Uint8Array.from(next).buffer)
    expect(relativeDistance(Float32Array.from(expected.next), parameters)).toBeLessThan(TRAINING_TOLERANCE)
  })

  it('merges a committed round when only the hub is running', async () => {
    const { committed, expected } = recording
    await unpack(committed, join(site.folder, 'hub'))
    await site.startHub(PRESENT)
    expect(await site.waitForMerge(OPEN_ROUND)).toBe(expected.merged)
    const { versions } = await site.model()
    expect(versions.map(({ version, digest }) => ({ version, digest }))).toEqual(expected.versions)
    for (const { digest } of versions)
      expect(computeDigest(await site.fetchBlob(digest, 'agent'))).toBe(digest)
  })

  it('serves the installed version while the hub is unreachable', async () => {
    const { collecting, expected } = recording
    await unpack(collecting, site.folder)
    const port = await findStablePort()
    await site.startAgent(PRESENT, port, expected.signingKey)
    const fetchMetadata = async (): Promise<unknown> =>
      await fetch(`http://127.0.0.1:${port}/v2/models/traffic`).then(
        async (answer) => (answer.ok ? await answer.json() : undefined),
        () => undefined,
      )
    const newest = String(expected.versions[0]?.version)
    await expect.poll(fetchMetadata).toMatchObject({ versions: [newest] })
  })
})
