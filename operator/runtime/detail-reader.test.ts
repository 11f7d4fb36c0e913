import { expect, it } from 'vitest'
import { ApiError } from '../kube/errors.ts'
import { toDetailReader } from './detail-reader.ts'

const REF = { namespace: 'city', name: 'traffic' }

it.each([
  { status: 404, reason: 'Http404', want: 'ApiUnavailable', text: 'api.enabled=false' },
  { status: 503, reason: 'ServiceUnavailable', want: 'ApiUnavailable', text: 'cannot reach the operator' },
  { status: 0, reason: 'Timeout', want: 'ApiUnavailable', text: 'the request to the API server failed' },
  { status: 401, reason: 'Unauthorized', want: 'Forbidden', text: "the kubeconfig's credentials" },
  { status: 429, reason: 'TooManyRequests', want: 'ApiUnavailable', text: 'detail' },
])('explains $status $reason as $want', async ({ status, reason, want, text }) => {
  const reader = toDetailReader(() => Promise.reject(new ApiError({ status, reason, message: 'detail' })))
  const message = expect.stringContaining(text) as string
  await expect(reader.nodes('edgemodels', REF)).rejects.toMatchObject({ reason: want, message })
})

it('names the field of an answer that it cannot read', async () => {
  const reader = toDetailReader(() => Promise.resolve({ uid: 'uid' }))
  await expect(reader.versions(REF)).rejects.toThrow('invalid field "items"')
})
