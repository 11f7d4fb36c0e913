// Tests the stored state that nodes rarely read. Nodes treat an unreadable record as absent, so an incompatible format
// change would otherwise go unnoticed.
import { mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { ClientState } from '#edge-agent/trainer/outbox/client-state.ts'
import { UnsettledUpdates } from '#edge-agent/trainer/outbox/unsettled.ts'

import { RELEASES } from '../release.ts'
import { CAMPAIGN, OPEN_ROUND } from '../testing/campaign.ts'
import { unpack } from './packed.ts'
import { readRecording } from './recording.ts'

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'tributary-node-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true, force: true })
})

async function unpackWorkFolder(release: string): Promise<string> {
  await unpack((await readRecording(release)).collecting, folder)
  return join(folder, 'node-edge-d', 'work')
}

it.each(RELEASES)(
  'reads the local parameters and residual from the previous round (stored by release %s)',
  async (release) => {
    const work = await unpackWorkFolder(release)
    const kept = await new ClientState(join(work, 'state'), CAMPAIGN).vectors()
    expect(Object.keys(kept).sort()).toEqual(['localParameters', 'residual'])
  },
)

it.each(RELEASES)(
  'reads the update that a node kept after it lost its edge controller (stored by release %s)',
  async (release) => {
    const work = await unpackWorkFolder(release)
    const kept = join(work, 'unsettled')
    // Recreate the release's layout: it stores the outbox record and the update under these names.
    await rename(join(work, 'outbox', 'update.json'), join(kept, `${OPEN_ROUND}.json`))
    await rename(join(work, 'outbox', `${OPEN_ROUND}.update`), join(kept, `${OPEN_ROUND}.update`))
    const updates = new UnsettledUpdates(kept)
    await updates.open()
    expect(updates.rounds).toEqual([OPEN_ROUND])
    expect(await updates.find(OPEN_ROUND)).toMatchObject({ update: { round: OPEN_ROUND } })
  },
)
