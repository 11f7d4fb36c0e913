import { randomUUID } from 'node:crypto'
import { beforeAll, describe, expect, it } from 'vitest'
import { judge } from '#crds/judge/judge.ts'
import { pods } from '#operator/kube/resources.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/resources.ts'
import { makeNodes, STORIES } from '#operator/testing/reconciler-stories.ts'
import type { World } from '#operator/testing/reconciler-stories.ts'
import { RESTORE_STORIES } from '#operator/testing/restore-stories.ts'
import { createLocalKubeClient } from './kube/client.ts'
import { ObjectStore } from './kube/store.ts'

const KINDS: ResourceType<KubeObject>[] = [federatedRounds, edgeModels, deviceProfiles]

const client = createLocalKubeClient(
  new ObjectStore({ clock: createHarness().clock, newUid: () => randomUUID() }),
)

const world: World = {
  client,
  makeNamespace: () => Promise.resolve(),
  apply: async (manifest) => {
    const { object, refusals } = judge({ ...manifest })
    expect(refusals).toEqual([])
    const type = KINDS.find(({ kind }) => kind === manifest.kind)!
    await client.apply(type, { ...manifest, ...object })
  },
  bind: async ({ metadata }, nodeName) => {
    await client.mergePatch(pods, metadata, { spec: { nodeName } })
  },
}

describe('reconcilers against the in-memory API server', () => {
  beforeAll(() => makeNodes(world))

  it.each([...STORIES, ...RESTORE_STORIES])('$name', ({ run }) => run(world))
})
