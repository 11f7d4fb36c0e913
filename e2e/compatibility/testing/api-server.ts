// Fake API server with the endpoints that the hub uses: TokenReview, token signing keys and model ConfigMaps.
import { once } from 'node:events'
import { writeFile } from 'node:fs/promises'
import { type IncomingMessage, createServer } from 'node:http'
import type { AddressInfo } from 'node:net'
import { text } from 'node:stream/consumers'

import { decodeJwt } from 'jose'

import type { TestIssuer } from '#federation/coordinator/testing/issuer.ts'

export interface ClusterApi {
  /** Serves the model under the key `model.onnx` of a ConfigMap in the namespace `city`. */
  addModel(configMap: string, onnx: Uint8Array): void
  close(): void
}

interface TokenReview {
  readonly spec: { readonly token: string; readonly audiences: string[] }
}

export async function startClusterApi(kubeconfig: string, { keys }: TestIssuer): Promise<ClusterApi> {
  const answers: Record<string, (request: IncomingMessage) => Promise<object> | object> = {
    '/apis/authentication.k8s.io/v1/tokenreviews': async (request) =>
      reviewToken(JSON.parse(await text(request)) as TokenReview),
    '/.well-known/openid-configuration': () => ({ issuer: keys.issuer }),
    '/openid/v1/jwks': () => JSON.parse(keys.keySet) as object,
  }
  // After Node.js's default of 5 s, the server could close a connection just as the client reuses it.
  const server = createServer({ keepAliveTimeout: 0 }, (request, response) => {
    const answer = answers[request.url ?? '']
    Promise.resolve(answer?.(request)).then(
      (body) => response.writeHead(body ? 200 : 404).end(JSON.stringify(body ?? {})),
      () => response.writeHead(400).end('{}'),
    )
  })
  server.listen(0, '127.0.0.1')
  await once(server, 'listening')
  const { port } = server.address() as AddressInfo
  await writeFile(kubeconfig, JSON.stringify(kubeconfigFor(`http://127.0.0.1:${port}`)))
  return {
    addModel: (configMap, onnx) => {
      const binaryData = { 'model.onnx': Buffer.from(onnx).toString('base64') }
      answers[`/api/v1/namespaces/city/configmaps/${configMap}`] = () => ({ binaryData })
    },
    close: () => {
      server.close()
      server.closeAllConnections()
    },
  }
}

function reviewToken({ spec }: TokenReview): object {
  const claims = decodeJwt(spec.token)
  const { pod, node } = claims['kubernetes.io'] as Record<'pod' | 'node', { name: string; uid: string }>
  const extra = {
    'authentication.kubernetes.io/pod-name': [pod.name],
    'authentication.kubernetes.io/pod-uid': [pod.uid],
    'authentication.kubernetes.io/node-name': [node.name],
  }
  const user = { username: claims.sub, extra }
  return { spec, status: { authenticated: true, audiences: spec.audiences, user } }
}

function kubeconfigFor(server: string): object {
  return {
    apiVersion: 'v1',
    kind: 'Config',
    'current-context': 'test',
    clusters: [{ name: 'test', cluster: { server, 'insecure-skip-tls-verify': true } }],
    users: [{ name: 'test', user: { token: 'of-the-hub' } }],
    contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
  }
}
