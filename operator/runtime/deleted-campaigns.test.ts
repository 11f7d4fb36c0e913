import { describe, expect, it } from 'vitest'
import { DELETED_CAMPAIGNS, DeletedCampaigns } from './deleted-campaigns.ts'
import type { KubeClient } from '../kube/api.ts'
import type { ConfigMap } from '../kube/resources.ts'
import { SECOND, T0 } from '../testing/builders.ts'

/** Fake API server that stores one ConfigMap and can be made to fail. */
class FakeApiServer {
  stored: ConfigMap | undefined
  failing = false
  readonly client = {
    get: () => this.#respond(() => this.stored),
    apply: (_type: unknown, applied: ConfigMap) => this.#respond(() => (this.stored = applied)),
  } as unknown as KubeClient

  async #respond<T>(work: () => T): Promise<T> {
    await Promise.resolve()
    if (this.failing) throw new Error('no answer')
    return work()
  }

  /** Simulates a newly elected leader. */
  leader = (): DeletedCampaigns =>
    new DeletedCampaigns(this.client, { namespace: 'tributary-system', ownerReferences: [] })
}

describe('DeletedCampaigns', () => {
  it('persists UIDs for the next leader', async () => {
    const server = new FakeApiServer()
    const first = server.leader()
    expect(await first.uids()).toEqual([])
    await Promise.all(['a', 'b', 'c'].map((uid, index) => first.add(uid, T0 + index * SECOND)))
    expect(server.stored?.metadata).toMatchObject({ name: DELETED_CAMPAIGNS, namespace: 'tributary-system' })
    expect(await server.leader().uids()).toEqual(['a', 'b', 'c'])
  })

  it('keeps only the latest 100 UIDs', async () => {
    const server = new FakeApiServer()
    const leader = server.leader()
    for (let index = 0; index < 102; index += 1) await leader.add(`uid-${index}`, T0 + index * SECOND)
    const uids = await server.leader().uids()
    expect(uids).toHaveLength(100)
    expect([uids[0], uids.at(-1)]).toEqual(['uid-2', 'uid-101'])
  })

  it('returns no UIDs while the ConfigMap is unreadable, and retries the read', async () => {
    const server = new FakeApiServer()
    await server.leader().add('a', T0)
    const leader = server.leader()
    server.failing = true
    expect(await leader.uids()).toEqual([])
    await expect(leader.add('b', T0)).rejects.toThrow('no answer')
    server.failing = false
    expect(await leader.uids()).toEqual(['a'])
  })
})
