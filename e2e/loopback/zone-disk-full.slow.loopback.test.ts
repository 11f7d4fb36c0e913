// Runs an edge controller on a real full disk. It must ask pods to retry, report the problem to the hub and lose no
// accepted update. The final model must match a campaign without zones.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { SmallDisk } from '#federation/coordinator/testing/small-disk.ts'
import type { TierState } from '#federation/wire/generated/tributary.ts'
import { HubHttp, readProblem } from '#federation/wire/transfer/http.ts'
import { UPLOAD_HEADERS, updatePath } from '#federation/wire/protocol.ts'

import { expectClose, flatModel, SETTINGS } from './testing/flat-model.ts'
import { CAMPAIGN, NODES } from './testing/local-campaign.ts'
import { type Zone, Zones } from './testing/zones.ts'

const [A, B, C] = NODES
const MIB = 1024 * 1024

let disk: SmallDisk
let zones: Zones
let east: Zone
beforeEach(async () => {
  disk = await SmallDisk.mount()
  zones = await Zones.begin(SETTINGS)
  east = zones.zone('east', [A, B], { minimumUpdates: 2 }, disk.path)
  const { campaign } = zones
  await campaign.apply(campaign.buildPlan(1, { round: undefined, tiers: [east.node] }))
})
afterEach(async () => {
  await zones.end()
  await disk.unmount()
})

async function startRound(minimumUpdates: number): Promise<void> {
  const { campaign } = zones
  const tiers = [{ ...east.node, minimumUpdates }]
  await campaign.apply(campaign.buildPlan(1, { tiers }))
}

async function tier(): Promise<TierState | undefined> {
  return (await zones.campaign.state()).tiers[0]
}

const received = async (): Promise<number | undefined> => (await tier())?.received
const problem = async (): Promise<string | undefined> => (await tier())?.problemReason

/** Starts an upload for the node and returns the controller's response. */
async function probeUpload(node: string): Promise<{ status: number; retryAfter: unknown; title: string }> {
  const record = await readFile(join(east.folder, 'campaigns', CAMPAIGN, 'rounds', '1', 'plan.json'), 'utf8')
  const { base } = JSON.parse(record) as { base: { digest: string; size: number } }
  const http = new HubHttp(await east.endpointFor(node))
  try {
    const response = await http.send({
      method: 'PATCH',
      path: updatePath(CAMPAIGN, 1, node),
      signal: zones.campaign.stop.signal,
      headers: {
        [UPLOAD_HEADERS.offset]: '0',
        [UPLOAD_HEADERS.length]: String(base.size),
        [UPLOAD_HEADERS.digest]: `sha256:${'0'.repeat(64)}`,
        [UPLOAD_HEADERS.samples]: '1',
        [UPLOAD_HEADERS.steps]: '1',
        [UPLOAD_HEADERS.loss]: '1',
        [UPLOAD_HEADERS.parameters]: base.digest,
        'content-length': '0',
      },
    })
    const retryAfter = response.headers['retry-after']
    return { status: response.statusCode ?? 0, retryAfter, title: (await readProblem(response)).title }
  } finally {
    http.destroy()
  }
}

async function expectFlatModel(): Promise<void> {
  await zones.waitForRound()
  expectClose(await zones.model(), await flatModel())
}

describe('an edge controller whose disk is full', () => {
  it('rejects uploads and reports DiskFull to pods and the hub until space is freed', async () => {
    await east.start()
    await zones.startPods(A, C)
    await startRound(2)
    await expect.poll(received).toBe(1)
    await disk.fillLeaving(4 * MIB)
    // Probe before starting B's pod, because a newer request for the same update aborts the older one.
    expect(await probeUpload(B)).toEqual({ status: 507, retryAfter: '5', title: 'DiskFull' })
    await zones.startPods(B)
    await expect.poll(problem).toBe('DiskFull')
    expect(await tier()).toMatchObject({
      connected: true,
      received: 1,
      problemMessage: expect.stringMatching(
        /^the disk has 4\.0 MiB free; an update of 0\.0 MiB must leave 8\.0 MiB for records and merging$/,
      ) as string,
    })
    await disk.removeBallast()
    await expectFlatModel()
    expect(await tier()).toMatchObject({ received: 2, delivered: true, problemReason: '' })
  })

  it('recovers from a crash on a full disk and sends its accepted updates once space is freed', async () => {
    await east.startProcess()
    await zones.startPods(A, C)
    await startRound(2)
    await expect.poll(received).toBe(1)
    await disk.fillLeaving(0)
    expect(await disk.freeBytes()).toBe(0)
    await east.kill()
    await east.startProcess()
    // Changing the quorum produces a new plan, which the controller cannot persist.
    await startRound(1)
    await expect.poll(problem).toBe('DiskFull')
    expect(await tier()).toMatchObject({ connected: true, received: 1 })
    await disk.removeBallast()
    await zones.startPods(B)
    await expectFlatModel()
    expect(await tier()).toMatchObject({ received: 2, delivered: true, problemReason: '' })
  })

  it('applies the plans that arrived while the disk was full, even the very first plan', async () => {
    await east.start()
    await disk.fillLeaving(0)
    await zones.startPods(A, B, C)
    await startRound(2)
    await expect.poll(problem).toBe('DiskFull')
    await disk.removeBallast()
    await expectFlatModel()
    expect(await tier()).toMatchObject({ received: 2, delivered: true, problemReason: '' })
  })
})
