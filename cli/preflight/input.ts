// Finds the campaigns to check and what they refer to. The manifests take precedence over the cluster's objects.
import { existsSync } from 'node:fs'
import { parseConfigMapUri } from '#crds/edge-model/edge-model.ts'
import { listProfileNames } from '#crds/federated-round/spec-access.ts'
import { formatClauses } from '#util/text/shorten.ts'
import { locate } from '#local/folder/finding.ts'
import { readAndValidate } from '#local/folder/manifests.ts'
import { configMaps } from '#operator/kube/resources.ts'
import type { KubeObject, ObjectRef, ResourceType } from '#operator/kube/types.ts'
import * as kinds from '#operator/runtime/custom-resources.ts'
import { listFiles, listModelDirs } from '../check/checked.ts'
import { findLocalModel } from '../check/local-model.ts'
import type { ClusterReader as Reader } from '../cluster/reader.ts'
import { asApplied } from './as-applied.ts'
import type { Input } from './types.ts'
import { resolveRound } from '#local/folder/resolve-round.ts'

const CAMPAIGN_NAME = /^(?:fr\/)?(?!.*\.(?:ya?ml|json)$)([\w.-]+)$/
export const isCampaign = (each: KubeObject): each is kinds.FederatedRoundResource =>
  each.kind === 'FederatedRound'

/** Returns the objects in the files, or the named campaign. */
export async function readObjects(paths: readonly string[], reader: Reader): Promise<KubeObject[]> {
  const { namespace } = reader
  const text = paths.join(' ')
  const name = existsSync(text) ? undefined : CAMPAIGN_NAME.exec(text)?.[1]
  if (name) return [await fetchObject(reader, kinds.federatedRounds, { namespace, name })]
  const files = await Promise.all((await Promise.all(paths.map(listFiles))).flat().map(readAndValidate))
  const errors = files.flatMap((file) => file.errors)
  if (errors.length > 0) throw new Error(formatClauses(errors, 5))
  const objects = files.flatMap(({ valid, others }) => [...valid, ...others]) as unknown as KubeObject[]
  if (!objects.some(isCampaign)) throw new Error(`${text}: no FederatedRound found, so no nodes are selected`)
  return objects.map((object) => ({ ...object, metadata: { namespace, ...object.metadata } }))
}

async function fetchObject<T extends KubeObject>(reader: Reader, type: ResourceType<T>, ref: ObjectRef) {
  const [found] = await reader.list(type, { ...ref, fieldSelector: `metadata.name=${ref.name}` })
  if (found) return found
  throw new Error(`${type.kind} ${ref.name} is neither in a given path nor in namespace ${ref.namespace}`)
}

export async function resolveInput(
  campaign: kinds.FederatedRoundResource,
  objects: KubeObject[],
  reader: Reader,
): Promise<Input> {
  const { round, notes } = await asApplied(campaign, reader)
  const { namespace } = round.metadata
  const given = <T extends KubeObject>({ kind }: ResourceType<T>) =>
    objects.filter((each) => each.kind === kind && each.metadata.namespace === namespace) as T[]
  const find = async <T extends KubeObject>(type: ResourceType<T>, name: string): Promise<T> =>
    given(type).find((each) => each.metadata.name === name) ?? fetchObject(reader, type, { namespace, name })
  const { modelRef, evaluators, dataset, privacy } = round.spec
  const profiles = await Promise.all(
    listProfileNames(round.spec).map((name) => find(kinds.deviceProfiles, name)),
  )
  const model = modelRef && (await find(kinds.edgeModels, modelRef.name))
  const { items, problem } = await reader.listIfAvailable(kinds.privacyBudgets, { namespace })
  const datasets = [dataset, evaluators?.dataset, model?.spec.outputs?.[0]?.later?.dataset]
  const budgets = [...given(kinds.privacyBudgets), ...items]
  const budget = budgets.find(({ spec }) => datasets.includes(spec.dataset))
  const protection = [
    privacy && 'the campaign has spec.privacy',
    budget && `PrivacyBudget ${budget.metadata.name} covers the data set`,
    problem && 'you may not list the PrivacyBudgets',
  ].find(Boolean)
  return {
    round: resolveRound(round, { models: model ? [model] : [], profiles }),
    profiles,
    model,
    protection,
    notes,
    sources: undefined,
    ...(model && (await findSources(model, objects, reader))),
  }
}

async function findSources(
  model: kinds.EdgeModelResource,
  objects: readonly KubeObject[],
  reader: Reader,
): Promise<Pick<Input, 'sources' | 'missingSource'>> {
  const { file } = locate(model, 'spec', '')
  const local = file ? await findLocalModel(model, objects as never, listModelDirs(file)) : undefined
  const place = parseConfigMapUri(model.spec.source?.storageUri ?? '')
  if (!place) return { sources: local?.downloads.size ? local : undefined }
  if (objects.some(({ kind, metadata }) => kind === 'ConfigMap' && metadata.name === place.name))
    return { sources: local }
  const stored = await fetchSources(model, place, reader)
  return { ...stored, sources: local ?? stored.sources }
}

async function fetchSources(
  { metadata: { namespace } }: KubeObject,
  { name, key }: { name: string; key: string },
  reader: Reader,
): ReturnType<typeof findSources> {
  const selection = { namespace, fieldSelector: `metadata.name=${name}` }
  const { items, problem } = await reader.listIfAvailable(configMaps, selection)
  if (items.length > 0) return { sources: { configMaps: items, downloads: new Map() } }
  const command = `kubectl create configmap -n ${namespace} ${name} --from-file=${key}=FILE`
  const missing = `the model's ConfigMap does not exist; unless a kustomization creates it, run: ${command}`
  return { sources: undefined, missingSource: problem ? undefined : missing }
}
