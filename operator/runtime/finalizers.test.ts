import { describe, expect, it } from 'vitest'
import { FINALIZER } from '#crds/common/names.ts'
import { setFinalizer } from './finalizers.ts'
import type { KubeClient } from '../kube/api.ts'
import type { KubeObject } from '../kube/types.ts'
import { federatedRounds } from './custom-resources.ts'

const REF = { namespace: 'city', name: 'digits', uid: 'uid-1' }

/** Fake API server that returns the given metadata and records the finalizers of each patch. */
function server(read: Partial<KubeObject['metadata']> | undefined) {
  const sent: unknown[] = []
  const object = read && {
    apiVersion: federatedRounds.apiVersion,
    kind: federatedRounds.kind,
    metadata: { name: 'digits', namespace: 'city', uid: 'uid-1', resourceVersion: '7', ...read },
  }
  const client = {
    get: () => Promise.resolve(object),
    mergePatch: (_type: unknown, _ref: unknown, patch: { metadata: { finalizers: string[] } }) => {
      sent.push(patch.metadata.finalizers)
      return Promise.resolve(object)
    },
  } as unknown as KubeClient
  return { client, sent }
}

describe('setFinalizer', () => {
  it('adds our finalizer and keeps the others', async () => {
    const { client, sent } = server({ finalizers: ['other/one'] })
    await setFinalizer(client, federatedRounds, REF, true)
    expect(sent).toEqual([['other/one', FINALIZER]])
  })

  it('removes our finalizer and keeps the others', async () => {
    const { client, sent } = server({ finalizers: ['other/one', FINALIZER] })
    await setFinalizer(client, federatedRounds, REF, false)
    expect(sent).toEqual([['other/one']])
  })

  // The API server may lag, so an unexpected result must cause a retry instead of counting as success.
  it.each([
    { read: 'an object without the finalizer', metadata: {}, present: false },
    { read: 'no object', metadata: undefined, present: false },
    { read: 'no object', metadata: undefined, present: true },
    { read: 'an earlier object with the same name', metadata: { uid: 'uid-0' }, present: true },
  ])(
    'throws a conflict on an unexpected read (read: $read, present: $present)',
    async ({ metadata, present }) => {
      const { client, sent } = server(metadata)
      await expect(setFinalizer(client, federatedRounds, REF, present)).rejects.toMatchObject({
        isConflict: true,
      })
      expect(sent).toEqual([])
    },
  )
})
