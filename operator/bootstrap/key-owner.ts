// Decides what happens to the keys on uninstall. No workload owns them, because nodes serve and train only with the
// keys that they know. They have an owner only if the chart asks for their removal.
import { TWINS_CA_CONFIG_MAP, TWINS_TLS_SECRET } from '#federation/wire/twins-api.ts'
import { API_TLS_SECRET } from '../api/names.ts'
import type { KubeClient } from '../kube/api.ts'
import { ApiError, isConflict } from '../kube/errors.ts'
import { configMaps, secrets, serviceAccounts } from '../kube/resources.ts'
import type { KubeObject, Logger, ObjectRef, OwnerReference, ResourceType } from '../kube/types.ts'
import { HUB_TLS_SECRET, SIGNING_SECRET } from './keyring.ts'
import { CERTIFICATE_KEY_SECRET, TRUST_CONFIG_MAP } from './trust.ts'

/** Unlike a workload, this account exists before the operator starts, and in the chart of every release. */
const KEY_OWNER = 'tributary-hub'

/** Includes the keys of APIs that are off, because an earlier configuration may have created them. */
const KEY_OBJECTS: [ResourceType<KubeObject>, string[]][] = [
  [secrets, [SIGNING_SECRET, HUB_TLS_SECRET, CERTIFICATE_KEY_SECRET, API_TLS_SECRET, TWINS_TLS_SECRET]],
  [configMaps, [TRUST_CONFIG_MAP, TWINS_CA_CONFIG_MAP]],
]

interface KeyOwnerOptions {
  client: KubeClient
  log: Logger
  namespace: string
  /** Name of the operator's Deployment, which owned the keys up to release 0.3.0. */
  deployment: string
  /** The chart's `hub.persistence.keep`. */
  keep: boolean
}

/** Corrects the owner of the existing keys, and returns the owner references for new ones. */
export async function ensureKeyOwner(options: KeyOwnerOptions): Promise<OwnerReference[]> {
  const { client, log, namespace, keep } = options
  const owner = keep ? [] : await fetchOwner(client, serviceAccounts, { namespace, name: KEY_OWNER })
  for (const [type, names] of KEY_OBJECTS) {
    for (const name of names) {
      await setOwner(options, type, name, owner).catch((error: unknown) => {
        // An older chart does not grant the patch. The keys still work, so the operator starts.
        if (!(error instanceof ApiError && error.status === 403)) throw error
        log.warn(
          { kind: type.kind, name, error: error.message },
          "cannot check or change the owner of a key, which may be deleted with that owner: see Upgrade in the chart's README",
        )
      })
    }
  }
  return owner
}

/** Returns a reference to the object, or none if it does not exist. */
export async function fetchOwner(
  client: KubeClient,
  type: ResourceType<KubeObject>,
  ref: ObjectRef,
): Promise<OwnerReference[]> {
  const uid = (await client.get(type, ref))?.metadata.uid
  return uid ? [{ apiVersion: type.apiVersion, kind: type.kind, name: ref.name, uid }] : []
}

async function setOwner(
  { client, namespace, deployment }: KeyOwnerOptions,
  type: ResourceType<KubeObject>,
  name: string,
  owner: OwnerReference[],
): Promise<void> {
  const found = await client.get(type, { namespace, name })
  if (!found) return
  const { ownerReferences: current = [], resourceVersion } = found.metadata
  const ours = [`Deployment/${deployment}`, `ServiceAccount/${KEY_OWNER}`]
  const others = current.filter((each) => !ours.includes(`${each.kind}/${each.name}`))
  // A key that another controller provides, such as a SealedSecret, stays with that controller.
  const ownerReferences = others.length > 0 ? others : owner
  const listUids = (references: OwnerReference[]): string => references.map(({ uid }) => uid).join()
  if (listUids(current) === listUids(ownerReferences)) return
  try {
    await client.mergePatch(type, { namespace, name }, { metadata: { resourceVersion, ownerReferences } })
  } catch (error) {
    // Another replica may have been faster. If the owner is still wrong, the operator restarts and retries.
    const theirs = isConflict(error) ? await client.get(type, { namespace, name }) : undefined
    if (!theirs || listUids(theirs.metadata.ownerReferences ?? []) !== listUids(ownerReferences)) throw error
  }
}
