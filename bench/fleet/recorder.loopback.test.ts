import { status } from '@grpc/grpc-js'
import { afterAll, beforeAll, expect, it } from 'vitest'
import { startMuxServer } from '#federation/coordinator/server/server.ts'
import type { MuxServer } from '#federation/coordinator/server/server.ts'
import { ControlService, ModelVersion } from '#federation/wire/generated/tributary.ts'
import type { ControlServer } from '#federation/wire/generated/tributary.ts'
import { testCertificate } from '#federation/wire/testing/certificate.ts'
import { createControlClient } from '#operator/hub-client/hub-client.ts'
import type { HubClient } from '#operator/hub-client/hub-client.ts'
import { Recorder } from './recorder.ts'

const LARGE = ModelVersion.fromPartial({ campaign: 'x'.repeat(100_000) })

let hub: MuxServer
let recorder: Recorder
let client: HubClient
let shortTimeoutClient: HubClient

beforeAll(async () => {
  const { key, certificate, authority } = await testCertificate()
  const publishVersion: ControlServer['publishVersion'] = ({ request }, callback) => {
    if (request.campaign === 'large') callback(null, LARGE)
    if (request.campaign === 'unknown') callback({ code: status.NOT_FOUND, details: 'there is none' })
  }
  hub = await startMuxServer({
    key,
    certificate,
    host: '127.0.0.1',
    port: 0,
    keepaliveMs: 10_000,
    idleMs: 10_000,
    services: [{ definition: ControlService, implementation: { publishVersion } }],
    onRequest: () => undefined,
    onConnectionError: () => undefined,
  })
  recorder = new Recorder({
    hub: { host: '127.0.0.1', port: hub.port, authority },
    hubTls: { key, cert: certificate },
  })
  const endpoint = { host: '127.0.0.1', port: await recorder.listen(0), authority }
  const operator = (timeoutMs: number): HubClient =>
    createControlClient(
      {
        endpoint: { ...endpoint, readToken: () => Promise.resolve('token') },
        random: Math.random,
        onStreamError: () => undefined,
        timeoutMs,
      },
      Date.now,
    )
  client = operator(60_000)
  shortTimeoutClient = operator(300)
})

afterAll(async () => {
  client.close()
  shortTimeoutClient.close()
  recorder.close()
  await hub.close()
})

const publishRequest = (campaign: string) => ({ modelUid: '', campaign, round: 1 })

it('forwards responses unchanged and records the largest message', async () => {
  expect(await client.publishVersion(publishRequest('large'))).toEqual(LARGE)
  const { failures, largestMessage } = recorder.read()
  expect(failures).toEqual({})
  expect(largestMessage).toEqual({
    method: 'PublishVersion',
    bytes: ModelVersion.encode(LARGE).finish().length,
  })
})

it('records a failure when the hub rejects a call', async () => {
  await expect(client.publishVersion(publishRequest('unknown'))).rejects.toThrow('NOT_FOUND')
  await expect.poll(() => recorder.read().failures).toEqual({ 'PublishVersion: 5': 1 })
})

it('records a failure when a call times out in the operator', async () => {
  const failures = async (): Promise<object> => {
    await shortTimeoutClient.publishVersion(publishRequest('silence')).catch(() => undefined)
    return recorder.read().failures
  }
  await expect.poll(failures).toHaveProperty('PublishVersion: no answer')
})
