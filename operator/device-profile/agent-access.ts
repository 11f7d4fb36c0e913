// Copies the agents' certificates and inference tokens into each collector namespace, because a pod can mount only
// Secrets from its own namespace. The operator mounts only these entries, not the private key or feedback tokens.
import { readFile } from 'node:fs/promises'
import { join } from 'node:path'
import { buildCollectorConfig } from '#collection/collector-config.ts'
import { type DeclaredModel, describeModels } from '#collection/describe-model.ts'
import { API_VERSION, COMPONENTS, LABELS } from '#crds/common/names.ts'
import { listModelNames } from '#crds/device-profile/device-profile.ts'
import type { KubeClient } from '#operator/kube/api.ts'
import type { ReadonlyCache } from '#operator/kube/cache.ts'
import { secrets } from '#operator/kube/resources.ts'
import type { Secret } from '#operator/kube/resources.ts'
import type { Applied } from '#operator/kube/types.ts'
import type { DeviceProfileResource } from '../runtime/custom-resources.ts'
import type { DeviceProfile } from '../runtime/types.ts'

/** The only Secret that the operator may write outside its own namespace. */
export const AGENT_ACCESS_SECRET = 'tributary-agent-access'

/** Directories in the operator's pod where the agents' Secrets are mounted. At least one is set. */
export interface AgentProtection {
  readonly tlsFolder?: string | undefined
  readonly tokensFolder?: string | undefined
}

/** Sensors do not call the agent. */
export const callsAgent = ({ spec }: Pick<DeviceProfileResource, 'spec'>): boolean =>
  listModelNames(spec).length > 0

/** The value of TRIBUTARY_COLLECTION. */
export function buildNodeConfig(
  profile: DeviceProfile,
  models: ReadonlyMap<string, DeclaredModel>,
  protection?: AgentProtection,
): string {
  const access = protection && { secret: AGENT_ACCESS_SECRET, tls: protection.tlsFolder !== undefined }
  return buildCollectorConfig(profile, describeModels(models), access)
}

/** The operator does not watch Secrets, so it reapplies the copy at this interval to undo edits and deletions. */
const REAPPLY_MS = 5 * 60_000

const CERTIFICATE = /-----BEGIN CERTIFICATE-----[^-]+-----END CERTIFICATE-----/g

interface Options {
  readonly client: KubeClient
  readonly profiles: ReadonlyCache<DeviceProfileResource>
  readonly protection: AgentProtection
  readonly now: () => number
}

export class AgentAccess {
  readonly #options: Options
  /** The last applied Secret, by namespace. */
  readonly #written = new Map<string, { content: string; atMs: number }>()
  #queueTail: Promise<unknown> = Promise.resolve()

  constructor(options: Options) {
    this.#options = options
  }

  /** Creates, updates or deletes the namespace's Secret. Calls are serialized because profiles share the Secret. */
  sync(namespace: string): Promise<void> {
    const done = this.#queueTail.then(() => this.#sync(namespace))
    this.#queueTail = done.catch(() => undefined)
    return done
  }

  async #sync(namespace: string): Promise<void> {
    const { client, now } = this.#options
    const desired = await this.#buildSecret(namespace)
    const content = JSON.stringify(desired ?? null)
    const written = this.#written.get(namespace)
    if (written?.content === content && (!desired || now() - written.atMs < REAPPLY_MS)) return
    this.#written.delete(namespace)
    if (desired) await client.apply(secrets, desired)
    else await client.delete(secrets, { namespace, name: AGENT_ACCESS_SECRET })
    this.#written.set(namespace, { content, atMs: now() })
  }

  async #buildSecret(namespace: string): Promise<Applied<Secret> | undefined> {
    const { profiles, protection } = this.#options
    const ownerReferences = profiles
      .list((profile) => profile.metadata.namespace === namespace && callsAgent(profile))
      .map(({ metadata: { name, uid = '' } }) => ({
        apiVersion: API_VERSION,
        kind: 'DeviceProfile',
        name,
        uid,
      }))
    if (ownerReferences.length === 0) return undefined
    const labels = { [LABELS.managedBy]: 'tributary', [LABELS.component]: COMPONENTS.collector }
    const metadata = { name: AGENT_ACCESS_SECRET, namespace, labels, ownerReferences }
    return {
      apiVersion: 'v1',
      kind: 'Secret',
      metadata,
      type: 'Opaque',
      data: await readSecretData(protection),
    }
  }
}

async function readSecretData({ tlsFolder, tokensFolder }: AgentProtection): Promise<Record<string, string>> {
  // Copy only certificate blocks: some tools put the private key in the same file.
  const certificates = async (name: string) =>
    [...(await readSecretKey(tlsFolder, name)).matchAll(CERTIFICATE)].map(([pem]) => `${pem}\n`).join('')
  const files = {
    'tls.crt': await certificates('tls.crt'),
    'ca.crt': await certificates('ca.crt'),
    inference: await readSecretKey(tokensFolder, 'inference'),
  }
  const present = Object.entries(files).filter(([, text]) => text !== '')
  return Object.fromEntries(present.map(([name, text]) => [name, Buffer.from(text).toString('base64')]))
}

/** Returns an empty string if the Secret has no such key. */
async function readSecretKey(dir: string | undefined, name: string): Promise<string> {
  if (dir === undefined) return ''
  try {
    return await readFile(join(dir, name), 'utf8')
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === 'ENOENT') return ''
    throw error
  }
}
