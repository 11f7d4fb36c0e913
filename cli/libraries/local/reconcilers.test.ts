import { randomUUID } from 'node:crypto'
import { beforeAll, describe, expect, it } from 'vitest'
import { validate } from '#crds/validation/validate.ts'
import { pods } from '#operator/kube/resources.ts'
import { createHarness } from '#operator/kube/testing/harness.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import { deviceProfiles, edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { makeNodes, SCENARIOS } from '#operator/testing/reconciler-scenarios.ts'
import type { TestCluster } from '#operator/testing/reconciler-scenarios.ts'
import { RECORD_POLICY_SCENARIOS, RECORD_SCENARIOS } from '#operator/testing/record-scenarios.ts'
import { RESTORE_SCENARIOS } from '#operator/testing/restore-scenarios.ts'
import { createLocalKubeClient } from './kube/client.ts'
import { ObjectStore } from './kube/store.ts'

const KINDS: ResourceType<KubeObject>[] = [federatedRounds, edgeModels, deviceProfiles]

const client = createLocalKubeClient(
  new ObjectStore({ clock: createHarness().clock, newUid: () => randomUUID() }),
)

const cluster: TestCluster = {
  client,
  makeNamespace: () => Promise.resolve(),
  apply: async (manifest) => {
    const { object, errors } = validate({ ...manifest })
    expect(errors).toEqual([])
    const type = KINDS.find(({ kind }) => kind === manifest.kind)!
    await client.apply(type, { ...manifest, ...object })
  },
  bind: async ({ metadata }, nodeName) => {
    await client.mergePatch(pods, metadata, { spec: { nodeName } })
  },
}

describe('reconcilers against the in-memory API server', () => {
  beforeAll(() => makeNodes(cluster))

  it.each([...SCENARIOS, ...RESTORE_SCENARIOS, ...RECORD_SCENARIOS, ...RECORD_POLICY_SCENARIOS])(
    '$name',
    ({ run }) => run(cluster),
  )
})
