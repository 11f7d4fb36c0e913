// Completes a campaign from a file with what the cluster would add: the chart's default resources, and the status.
import { GROUP } from '#crds/common/names.ts'
import type { Schema } from '#crds/validation/schema.ts'
import { getWritten } from '#local/folder/finding.ts'
import { type KubeObject, resourceType } from '#operator/kube/types.ts'
import { type FederatedRoundResource, federatedRounds } from '#operator/runtime/custom-resources.ts'
import type { ClusterReader } from '../cluster/reader.ts'

type Template = FederatedRoundResource['spec']['template']

interface Definition extends KubeObject {
  spec: { versions: { schema: { openAPIV3Schema: Schema } }[] }
}

const definitions = resourceType<Definition>({
  apiVersion: 'apiextensions.k8s.io/v1',
  kind: 'CustomResourceDefinition',
  plural: 'customresourcedefinitions',
  namespaced: false,
})
const UNKNOWN_DEFAULT = "the chart's training.defaultMemoryLimit is ignored, because you cannot read the CRDs"

export async function asApplied(
  given: FederatedRoundResource,
  reader: ClusterReader,
): Promise<{ round: FederatedRoundResource; notes: string[] }> {
  const written = getWritten(given) as { spec: { template?: Partial<Template> } } | undefined
  if (!written) return { round: given, notes: [] }
  const stored = await reader.client.get(federatedRounds, given.metadata).catch(() => undefined)
  const round = { ...given, status: stored?.status } as FederatedRoundResource
  if (written.spec.template?.resources) return { round, notes: [] }
  const resources = await readDefaultResources(reader)
  if (!resources) return { round, notes: [UNKNOWN_DEFAULT] }
  return {
    round: { ...round, spec: { ...round.spec, template: { ...round.spec.template, resources } } },
    notes: [],
  }
}

async function readDefaultResources({ client }: ClusterReader): Promise<Template['resources'] | undefined> {
  const definition = await client
    .get(definitions, { name: `federatedrounds.${GROUP}` })
    .catch(() => undefined)
  let schema = definition?.spec.versions[0]?.schema.openAPIV3Schema
  for (const field of ['spec', 'template', 'resources']) schema = schema?.properties?.[field]
  return schema?.default as Template['resources'] | undefined
}
