// Lists names from the kubeconfig and the cluster, using the connection flags that are already on the command line.
import { getCampaignName } from '#crds/campaign-record/identity.ts'
import type { KubeObject, ResourceType } from '#operator/kube/types.ts'
import { namespaces } from '#operator/kube/resources.ts'
import {
  campaignRecords,
  deviceProfiles,
  edgeModels,
  federatedRounds,
} from '#operator/runtime/custom-resources.ts'
import { type ConnectionFlags, loadConnection } from '../cluster/connection.ts'
import { ClusterReader } from '../cluster/reader.ts'
import { findKind } from '../cluster/target.ts'
import type { Position } from './position.ts'

export type NameSource = 'contexts' | 'namespaces' | 'rounds' | 'models' | 'campaigns' | 'objects'

const OBJECT_TYPES: ResourceType<KubeObject>[] = [federatedRounds, edgeModels, deviceProfiles]
const TYPES: Record<'rounds' | 'models' | 'namespaces', ResourceType<KubeObject>> = {
  rounds: federatedRounds,
  models: edgeModels,
  namespaces,
}

export async function listNames(source: NameSource, position: Position, home = '~'): Promise<[string][]> {
  const names = await readNames(source, position.typed, toFlags(position, home))
  return [...new Set(names)].sort().map((name) => [name])
}

async function readNames(source: NameSource, typed: string, flags: ConnectionFlags): Promise<string[]> {
  if (source === 'contexts')
    return loadConnection(flags)
      .config.getContexts()
      .map(({ name }) => name)
  using reader = new ClusterReader(flags)
  const list = async (type: ResourceType<KubeObject>, namespace = reader.namespace): Promise<string[]> =>
    (await reader.listNames(type, type.namespaced ? namespace : undefined)).items
  // A kind or a namespace may precede the name.
  const [, scope] = /^([^/]+)\//.exec(typed) ?? []
  const withScope = (names: string[]): string[] => names.map((name) => (scope ? `${scope}/${name}` : name))
  if (source === 'objects') {
    const types = OBJECT_TYPES.filter(({ kind }) => scope === undefined || kind === findKind(scope))
    return withScope((await Promise.all(types.map((type) => list(type)))).flat())
  }
  if (source !== 'campaigns') return await list(TYPES[source])
  const [live, records] = await Promise.all([list(federatedRounds, scope), list(campaignRecords, scope)])
  return withScope([...live, ...records.map(getCampaignName)])
}

/** The shell passes the words as they were typed: with their quotes, and with `~` for the home directory. */
function toFlags({ values }: Position, home: string): ConnectionFlags {
  const read = (name: string): string[] =>
    (values.get(name) ?? []).map((value) => value.replace(/^(['"])(.*)\1$/, '$2'))
  const [namespace, context, file, as] = ['namespace', 'context', 'kubeconfig', 'as'].map((name) =>
    read(name).at(-1),
  )
  const asGroup = read('asGroup')
  return {
    ...(namespace && { namespace }),
    ...(context && { context }),
    ...(file && { kubeconfig: file.replace(/^~(?=\/)/, () => home) }),
    ...(as && { as }),
    ...(asGroup.length > 0 && { asGroup }),
  }
}
