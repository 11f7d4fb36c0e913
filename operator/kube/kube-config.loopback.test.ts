import { once } from 'node:events'
import { mkdtempDisposable, writeFile } from 'node:fs/promises'
import type { IncomingMessage } from 'node:http'
import { createServer, get, type RequestOptions } from 'node:https'
import type { AddressInfo } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { TLSSocket } from 'node:tls'
import { describe, expect, it, onTestFinished } from 'vitest'
import { selfSignedCertificate } from '#federation/wire/testing/certificate.ts'
import { TestProxy } from '#federation/wire/testing/test-proxy.ts'
import { loadUserKubeConfig } from './kube-config.ts'

interface Setting {
  readonly certifiedName: string
  readonly serverName?: string
  readonly hasProxy: boolean
}

/** Sends a request with the options that both the transport and `exec` get from a kubeconfig. */
async function request({ certifiedName, serverName, hasProxy }: Setting): Promise<object> {
  const { certificate, key } = await selfSignedCertificate(certifiedName)
  const server = createServer({ cert: certificate, key }, (_request, response) => response.end())
  await once(server.listen(0, '127.0.0.1'), 'listening')
  const { port } = server.address() as AddressInfo
  const proxy = await TestProxy.start(port)
  onTestFinished(() => {
    proxy.close()
    server.close().closeAllConnections()
  })
  const cluster = {
    server: `https://127.0.0.1:${port}`,
    'certificate-authority-data': Buffer.from(certificate).toString('base64'),
    'tls-server-name': serverName,
    'proxy-url': hasProxy ? proxy.url.href : undefined,
  }
  await using folder = await mkdtempDisposable(join(tmpdir(), 'tributary-kubeconfig-'))
  const file = join(folder.path, 'config')
  const config = {
    clusters: [{ name: 'c', cluster }],
    users: [{ name: 'u', user: { token: 'secret' } }],
    contexts: [{ name: 'c', context: { cluster: 'c', user: 'u' } }],
  }
  await writeFile(file, JSON.stringify(config))
  const options: RequestOptions = {}
  await loadUserKubeConfig({ file, context: 'c' }).applyToHTTPSOptions(options)
  let hadHandshake = false
  const sent = get(cluster.server, options).on('socket', (socket) => {
    hadHandshake = socket instanceof TLSSocket && socket.authorized
  })
  const [response] = (await once(sent, 'response')) as [IncomingMessage]
  return { status: response.resume().statusCode, tunnels: proxy.targets.length, hadHandshake }
}

it('gives a request its connection through a proxy only after the TLS handshake', async () => {
  expect(await request({ certifiedName: '127.0.0.1', hasProxy: true })).toEqual({
    status: 200,
    tunnels: 1,
    hadHandshake: true,
  })
})

describe.each([false, true])('tls-server-name, with a proxy: %s', (hasProxy) => {
  it.each(['kubernetes', '127.0.0.2'])('accepts a certificate for %s', async (name) => {
    expect(await request({ certifiedName: name, serverName: name, hasProxy })).toMatchObject({ status: 200 })
  })

  it('rejects a certificate that has only the address of the server', async () => {
    await expect(
      request({ certifiedName: '127.0.0.1', serverName: '127.0.0.2', hasProxy }),
    ).rejects.toMatchObject({
      code: 'ERR_TLS_CERT_ALTNAME_INVALID',
    })
  })
})
