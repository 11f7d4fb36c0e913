// Tests certificate pinning for gRPC and HTTP connections to an edge controller, over real TLS.
import { afterEach, describe, expect, it } from 'vitest'

import { createHubClient } from './channel.ts'
import { controllerEndpoint } from './endpoint.ts'
import { type Assignment, ParticipationClient } from './generated/tributary.ts'
import { HubHttp } from './transfer/http.ts'
import { CONTROLLER_SERVER_NAME, blobPath } from './protocol.ts'
import { type TestCertificate, selfSignedCertificate, testCertificate } from './testing/certificate.ts'
import { TestHub } from './testing/test-hub.ts'

let controller: TestHub | undefined
afterEach(() => controller?.close())

/** Connects over gRPC and HTTP. The server presents the certificate `shown`, and the client pins `introduced`. */
async function connectPinned(
  shown: TestCertificate,
  introduced: string,
): Promise<{ call: string; bytes: string }> {
  const participation = {
    participate: (call: { write: (assignment: Assignment) => unknown; end: () => unknown }) => {
      call.write({ kind: { $case: 'idle', value: { reason: 'WaitingForRound' } } })
      call.end()
    },
  }
  controller = await TestHub.start({ participation }, shown)
  const { digest } = controller.addBlob(Buffer.from('graph'))
  const parent = { ...controller.parent('north', 1), certificate: introduced }
  const endpoint = controllerEndpoint(parent, async () => 'a-token')
  const http = new HubHttp(endpoint)
  const client = createHubClient(ParticipationClient, endpoint)
  try {
    const signal = AbortSignal.timeout(180_000)
    const bytes = http.send({ method: 'GET', path: blobPath(digest), signal })
    const call = new Promise<string>((resolve) => {
      const stream = client.participate()
      stream.on('data', ({ kind }: Assignment) => resolve(kind?.$case ?? 'nothing'))
      stream.on('error', (error: Error) => resolve(error.message))
    })
    const answer = bytes.then(
      (response) => String(response.resume().statusCode),
      (error: unknown) => String(error),
    )
    return { call: await call, bytes: await answer }
  } finally {
    client.close()
    http.destroy()
  }
}

const REFUSED = {
  call: expect.stringContaining('UNAVAILABLE') as string,
  bytes: expect.stringContaining('Error') as string,
}

describe('certificate pinning', () => {
  it('connects to an edge controller that presents the pinned certificate', async () => {
    const shown = await selfSignedCertificate()
    expect(await connectPinned(shown, shown.certificate)).toEqual({ call: 'idle', bytes: '200' })
    expect(controller?.requests.map(({ token }) => token)).toEqual(['a-token'])
  })

  it.each([
    {
      name: 'a different certificate for the same name',
      make: async () => ({
        shown: await selfSignedCertificate(),
        introduced: (await selfSignedCertificate()).certificate,
      }),
    },
    {
      name: 'a certificate signed by the pinned one',
      make: async () => {
        const shown = await testCertificate(CONTROLLER_SERVER_NAME)
        return { shown, introduced: shown.authority }
      },
    },
    {
      name: 'the pinned certificate with the wrong name',
      make: async () => {
        const shown = await selfSignedCertificate('tributary-hub')
        return { shown, introduced: shown.certificate }
      },
    },
  ])('sends no request or token to a server with the wrong certificate ($name)', async ({ make }) => {
    const { shown, introduced } = await make()
    expect(await connectPinned(shown, introduced)).toEqual(REFUSED)
    expect(controller?.requests).toEqual([])
  })
})

describe('controllerEndpoint', () => {
  const parent = { tier: 'north', epoch: 1, address: '192.0.2.7:7443', certificate: '' }

  it('rejects an invalid certificate', () => {
    expect(() => controllerEndpoint({ ...parent, certificate: 'none' }, async () => '')).toThrow(
      'certificate of the edge controller of north: 4 characters; expected one X.509 certificate in PEM',
    )
  })

  it('rejects an invalid address', async () => {
    const { certificate } = await selfSignedCertificate()
    expect(() => controllerEndpoint({ ...parent, address: 'north', certificate }, async () => '')).toThrow(
      /"north": expected host:port/,
    )
  })
})
