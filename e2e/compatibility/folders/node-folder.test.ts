// What a node reads of its campaign's folder only now and then. A record that it cannot read counts as none there, so that nothing but
// a worse model would show that it was lost.
import { mkdtemp, rename, rm } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'

import { afterEach, beforeEach, expect, it } from 'vitest'

import { ClientState } from '#edge-agent/train/client-state.ts'
import { UnsettledUpdates } from '#edge-agent/train/unsettled.ts'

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
  '%s: the local parameters and the residual of the round before are found',
  async (release) => {
    const work = await unpackWorkFolder(release)
    const kept = await new ClientState(join(work, 'state'), CAMPAIGN).vectors()
    expect(Object.keys(kept).sort()).toEqual(['localParameters', 'residual'])
  },
)

it.each(RELEASES)('%s: an update that a node kept for a lost edge controller is found', async (release) => {
  const work = await unpackWorkFolder(release)
  const kept = join(work, 'unsettled')
  // The release keeps it under these names, with the record of its outbox.
  await rename(join(work, 'outbox', 'update.json'), join(kept, `${OPEN_ROUND}.json`))
  await rename(join(work, 'outbox', `${OPEN_ROUND}.update`), join(kept, `${OPEN_ROUND}.update`))
  const updates = new UnsettledUpdates(kept)
  await updates.open()
  expect(updates.rounds).toEqual([OPEN_ROUND])
  expect(await updates.find(OPEN_ROUND)).toMatchObject({ update: { round: OPEN_ROUND } })
})
