// Prints the manifest of a campaign's refit. It changes nothing on the cluster.
import { stringify } from 'yaml'
import { API_VERSION, PURPOSE_ANNOTATION, REFIT_ANNOTATION } from '#crds/common/names.ts'
import { getTrees } from '#crds/federated-round/spec-access.ts'
import { buildRefitSpec, findRefitObstacle, REFIT_SUFFIX } from '#insights/refit.ts'
import { edgeModels, federatedRounds } from '#operator/runtime/custom-resources.ts'
import { chooseName } from '#simulation/comparisons.ts'
import { suggestNames } from '#util/text/close-matches.ts'
import { ClusterReader, type ReaderFlags } from '../cluster/reader.ts'
import { parseTarget } from '../cluster/target.ts'
import { print, printNote } from '../output/print.ts'
import { getEffectiveSpec } from '#crds/federated-round/effective.ts'
import { hasOldDefaults, inheritDefaults } from '#crds/federated-round/old-defaults.ts'
import { findWorseResult } from '#crds/federated-round/worse-result.ts'

export async function printRefit(text: string, flags: ReaderFlags): Promise<void> {
  const { name: original } = parseTarget(text)
  using reader = new ClusterReader(flags)
  const { namespace } = reader
  const all = await reader.list(federatedRounds, { namespace })
  const names = all.map(({ metadata }) => metadata.name)
  const campaign = all[names.indexOf(original)]
  if (!campaign)
    throw new Error(`no FederatedRound ${original} in namespace ${namespace}${suggestNames(original, names)}`)
  const { status = {}, metadata } = campaign
  const spec = getEffectiveSpec(campaign)
  const obstacle = findRefitObstacle(spec, status.evaluation?.anomalyThreshold !== undefined)
  if (obstacle !== undefined) throw new Error(`${original} cannot have a refit, because ${obstacle}`)
  if (status.phase !== 'Completed')
    throw new Error(
      `${original} is ${status.phase ?? 'not started'}, but a refit needs the best round of a completed campaign; see tributary watch ${original}`,
    )
  const withheld = findWorseResult(campaign)
  if (withheld)
    throw new Error(
      `${original} cannot have a refit, which would repeat a withheld result: ${withheld.message}; see tributary why fr/${original}`,
    )
  const name = chooseName(original, REFIT_SUFFIX, [])
  if (names.includes(name)) printNote(`${name} exists already; to run the refit again, delete it first`)
  if (spec.publish === 'Never')
    printNote(`${original} has publish: Never, so its refit publishes nothing either`)
  const models = getTrees(spec) ? [] : await reader.list(edgeModels, { namespace })
  const newest = models.find((model) => model.metadata.name === spec.modelRef?.name)?.status?.latestVersion
  if (newest !== undefined && newest !== (status.modelVersion ?? newest))
    printNote(
      `a network continues from the model's current version, and ${newest} is newer than the result of ${original}, ${status.modelVersion ?? ''}`,
    )
  // Copy the purpose annotation, because site owners approve a campaign for its stated purpose. Do not copy labels: a
  // GitOps tool could take the refit for one of its own objects, and prune it.
  const purpose = metadata.annotations?.[PURPOSE_ANNOTATION]
  const manifest = {
    apiVersion: API_VERSION,
    kind: 'FederatedRound',
    metadata: {
      name,
      namespace,
      annotations: {
        [REFIT_ANNOTATION]: original,
        [PURPOSE_ANNOTATION]: purpose,
        ...inheritDefaults(hasOldDefaults(campaign)),
      },
    },
    spec: buildRefitSpec(spec, status),
  }
  const comment = `# The refit of ${original}. It holds out too few samples for a score, so judge it by ${original}, or by evaluators.`
  // kubectl reads YAML 1.1, in which a bare `no` or `on` is not a string.
  await print(`${comment}\n${stringify(manifest, { version: '1.1' })}`)
}
