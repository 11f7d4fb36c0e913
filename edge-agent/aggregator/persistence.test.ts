import { mkdtemp, rm, stat, writeFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { X509Certificate } from 'node:crypto'

import { afterEach, beforeEach, describe, expect, it } from 'vitest'

import { campaignPlan } from '#federation/coordinator/testing/plans.ts'
import type { TierPlan } from '#federation/wire/generated/tributary.ts'

import { readLastPort, saveLastPort } from './last-port.ts'
import { OutgoingSum } from './outgoing-sum.ts'
import { loadOrCreateCertificate } from './certificate.ts'
import { PlanStore } from './plan-store.ts'

let folder: string
beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'controller-'))
})
afterEach(async () => {
  await rm(folder, { recursive: true, force: true })
})

function plan(epoch: number, settledRound: number): TierPlan {
  const unset = { start: undefined, basis: undefined, merged: undefined, tokenKeys: undefined }
  return { epoch, plan: campaignPlan(), settledRound, agentUsername: 'agent', ...unset }
}

describe('persistent state of an edge controller', () => {
  it('persists the newest plan and ignores plans of an earlier epoch', async () => {
    const store = await PlanStore.open(folder)
    expect(store.plan).toBeUndefined()
    await store.save(plan(2, 1))
    await store.save(plan(2, 4))
    await store.save(plan(1, 9))
    expect(store.plan).toEqual(plan(2, 4))
    expect((await PlanStore.open(folder)).plan).toEqual(plan(2, 4))
  })

  it('rejects a corrupt plan file and names it in the error', async () => {
    await writeFile(join(folder, 'tier-plan.bin'), Buffer.from([0xff, 0xff, 0xff]))
    await expect(PlanStore.open(folder)).rejects.toThrow('tier-plan.bin is corrupt')
  })

  it("creates a single certificate in the controller's name, with an owner-only key file", async () => {
    const own = await loadOrCreateCertificate(folder, Date.now())
    expect(new X509Certificate(own.certificate).checkHost('tributary-controller')).toBe(
      'tributary-controller',
    )
    expect(await loadOrCreateCertificate(folder, Date.now())).toEqual(own)
    expect((await stat(join(folder, 'certificate'))).mode & 0o077).toBe(0)
  })

  it('persists the listening port', async () => {
    expect(await readLastPort(folder)).toBeUndefined()
    await saveLastPort(folder, 30_001)
    expect(await readLastPort(folder)).toBe(30_001)
  })

  it('keeps only the outcome of a delivery after dropBytes()', async () => {
    const outgoing = new OutgoingSum(folder)
    const member = { node: 'a', digest: 'sha256:a', samples: 1, steps: 1, loss: 0.5 }
    await outgoing.saveOffer({ members: [member], digest: 'sha256:offer' })
    const sum = await (await outgoing.openStore()).put(Buffer.from('sum'))
    await outgoing.saveSum(sum)
    const again = new OutgoingSum(folder)
    expect(await again.readOffer()).toEqual({ members: [member], digest: 'sha256:offer' })
    expect(await again.readSum()).toEqual(sum)
    await again.saveDelivered({ outcome: 'accepted', detail: '', attempt: 1 })
    await again.dropBytes()
    expect(await again.readOffer()).toBeUndefined()
    expect(await (await again.openStore()).size(sum.digest)).toBeUndefined()
    expect(await again.readDelivered()).toMatchObject({ outcome: 'accepted' })
    await again.withdraw()
    expect(await again.readDelivered()).toBeUndefined()
  })
})
