// Requests service account tokens for the hub from the API server, as kubelets do.
import { TOKEN_AUDIENCE } from '#federation/wire/protocol.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import { resourceType } from '#operator/kube/types.ts'
import type { KubeObject, ObjectRef } from '#operator/kube/types.ts'

interface TokenRequest extends KubeObject {
  readonly spec: object
  readonly status?: { readonly token: string }
}

/** `bound` is the pod or node that the token is bound to. Deleting that object invalidates the token. */
export async function requestToken(client: KubeClient, account: ObjectRef, bound: object): Promise<string> {
  const type = resourceType<TokenRequest>({
    apiVersion: 'v1',
    kind: 'TokenRequest',
    plural: `serviceaccounts/${account.name}/token`,
    namespaced: true,
  })
  const created = await client.create(type, {
    apiVersion: 'authentication.k8s.io/v1',
    kind: 'TokenRequest',
    metadata: account,
    spec: { audiences: [TOKEN_AUDIENCE], expirationSeconds: 7200, boundObjectRef: bound },
  })
  if (!created.status) throw new Error(`no token for ${account.name}`)
  return created.status.token
}
