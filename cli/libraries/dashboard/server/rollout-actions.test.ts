import { randomUUID } from 'node:crypto'
import { expect, it } from 'vitest'
import { minimalModel } from '#crds/testing/manifests.ts'
import { createLocalKubeClient } from '#local/kube/client.ts'
import { ObjectStore } from '#local/kube/store.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { ManualClock } from '#operator/kube/testing/manual-clock.ts'
import { edgeModels } from '#operator/runtime/custom-resources.ts'
import type { ActionName } from '../api.ts'
import { applyAction, listOffers } from './rollout-actions.ts'
import { createModelStatus } from './testing/objects.ts'

type Progress = Parameters<typeof createModelStatus>[0]

const REF = { namespace: 'default', name: 'digits' }
const CANARY = { candidateVersion: 3, step: '1/3' }

async function setUp(rollout: object | undefined, progress: Progress) {
  const client = createLocalKubeClient(
    new ObjectStore({ clock: new ManualClock(), newUid: () => randomUUID() }),
  )
  const manifest = minimalModel({ rollout })
  const report = (next: Progress) =>
    client.applyStatus(edgeModels, { ...manifest, status: createModelStatus(next) })
  const create = async () => (await client.create(edgeModels, manifest), report(progress))
  const offers = listOffers(await create())
  const confirm = (name: ActionName, through: KubeClient = client) =>
    applyAction(
      through,
      REF,
      offers.find(({ action }) => action === name)!,
    )
  const readSpec = async () => (await client.get(edgeModels, REF))?.spec.rollout
  return { client, offers, create, report, confirm, readSpec }
}

it.each<[string, object | undefined, Progress, ActionName[]]>([
  ['a rollout in progress', {}, CANARY, ['pause', 'promote', 'abort']],
  ['a paused rollout', { paused: true }, CANARY, ['resume', 'abort']],
  ['a stable version', {}, {}, ['pause', 'rollback']],
  ['the first version', {}, { previousVersion: undefined }, ['pause']],
  ['a pinned version', { version: 2 }, {}, ['pause']],
  ['a model without spec.rollout', undefined, {}, []],
])('offers the actions that fit %s', async (_, rollout, progress, expected) => {
  expect((await setUp(rollout, progress)).offers.map(({ action }) => action)).toEqual(expected)
})

it.each([
  ['2/3', 'Version 3 goes on to step 3, '],
  ['3/3', 'Version 3 becomes stable and goes to all serving nodes, '],
])('says where a promotion past step %s leads', async (step, says) => {
  const { offers } = await setUp({}, { ...CANARY, step })
  expect(offers.find(({ action }) => action === 'promote')?.effect).toContain(says)
})

it.each<[ActionName, object, Progress, object]>([
  ['pause', {}, CANARY, { paused: true }],
  ['resume', { paused: true }, CANARY, { paused: false }],
  ['promote', {}, CANARY, { promote: { version: 3, step: 1 } }],
  ['abort', {}, CANARY, { abort: { version: 3 } }],
  ['rollback', {}, {}, { reject: { versions: [2] } }],
])('%s writes its request to the spec', async (action, rollout, progress, expected) => {
  const { confirm, readSpec } = await setUp(rollout, progress)
  await confirm(action)
  expect(await readSpec()).toMatchObject(expected)
})

it.each<[ActionName, string, Progress, Progress]>([
  ['promote', 'the next step', CANARY, { ...CANARY, step: '2/3' }],
  ['abort', 'a newer candidate', CANARY, { ...CANARY, candidateVersion: 4 }],
  ['abort', 'a finished rollout', CANARY, { stableVersion: 3, previousVersion: 2 }],
  ['rollback', 'a new rollout', {}, CANARY],
  ['rollback', 'a newer stable version', {}, { stableVersion: 3, previousVersion: 2 }],
])('a confirmed %s does not apply to %s', async (action, _, seen, current) => {
  const { confirm, report, readSpec } = await setUp({}, seen)
  const before = (await report(current)).spec.rollout
  await expect(confirm(action)).rejects.toMatchObject({ reason: 'Changed' })
  expect(await readSpec()).toEqual(before)
})

it('a confirmation applies only once, and not to a recreated model', async () => {
  const { client, confirm, create } = await setUp({}, CANARY)
  await confirm('promote')
  await expect(confirm('promote')).rejects.toMatchObject({ reason: 'Changed' })
  await client.delete(edgeModels, REF)
  await expect(confirm('promote')).rejects.toMatchObject({ reason: 'NotFound' })
  await create()
  await expect(confirm('promote')).rejects.toMatchObject({ reason: 'Changed' })
})

it('a status write between the read and the patch is retried only if the effect is the same', async () => {
  const { client, confirm, report, readSpec } = await setUp({}, CANARY)
  const racing = (progress: Progress): KubeClient => ({
    ...client,
    mergePatch: async (type, ref, patch) => (await report(progress), client.mergePatch(type, ref, patch)),
  })
  await expect(confirm('promote', racing({ ...CANARY, step: '2/3' }))).rejects.toMatchObject({
    reason: 'Changed',
  })
  await confirm('abort', racing({ ...CANARY, step: '3/3' }))
  expect(await readSpec()).toMatchObject({ abort: { version: 3 } })
  expect(await readSpec()).not.toHaveProperty('promote')
})
