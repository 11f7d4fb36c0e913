// Builds a folder's Nodes so that its campaigns have their evaluators. An evaluators' profile that selects no device
// gets the device `test`, whose data is the test set. That device never trains, serves or collects.
import { join } from 'node:path'
import type { LabelSelector } from '#crds/common/kubernetes.ts'
import { getCampaignType } from '#crds/federated-round/spec-access.ts'
import type { Node } from '#operator/kube/resources.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import { toDataProfile } from '#operator/runtime/views.ts'
import { InvalidFolderError, SelectorConflictError } from './errors.ts'
import { type Finding, inField } from './finding.ts'
import { generateLabels, listHostNames } from './node-labels.ts'
import { buildNodes } from './nodes.ts'
import type { CampaignManifests as Manifests } from './references.ts'
import { listProfiles, toEvaluatorRole } from './roles.ts'
import { APART_LABEL, findTestData, TEST_DEVICE, TEST_SET_DATA } from './test-set.ts'

type Profile = Manifests['profiles'][number]
export type FolderFleet = Manifests & { readonly nodes: readonly Node[] }

const selects = ({ spec }: Profile, { metadata }: Node): boolean =>
  matchesSelector(spec.nodeSelector, metadata.labels ?? {})

const listEvaluatorRoles = ({ rounds }: Manifests) => rounds.flatMap((round) => toEvaluatorRole(round) ?? [])

/** The profiles that some campaign evaluates on, and that none trains on. */
export function listEvaluatorProfiles(found: Manifests): Profile[] {
  const training = found.rounds.flatMap((round) => listProfiles(round, found.profiles))
  const evaluating = listEvaluatorRoles(found).flatMap((role) => listProfiles(role, found.profiles))
  return [...new Set(evaluating)].filter((profile) => !training.includes(profile))
}

/**
 * Throws InvalidFolderError.
 * @param apart evaluators whose data is no part of what `devices` share
 */
export function buildFleet(
  folder: string,
  found: Manifests,
  { manifests, devices, apart = [] }: { manifests: Node[]; devices: readonly string[]; apart?: Node[] },
): FolderFleet {
  const evaluating = listEvaluatorProfiles(found)
  const own = buildNodes(manifests, devices, found, evaluating)
  if (!own) throw new SelectorConflictError()
  const generated = own.filter((node) => !manifests.includes(node))
  const errors = findAmbiguousProfiles(found, generated, devices)
  if (errors.length > 0) throw new InvalidFolderError(errors)
  if (own.length === 0) return { ...found, nodes: [] }
  const vacant = evaluating.filter((profile) => ![...own, ...apart].some((node) => selects(profile, node)))
  const added = [...apart, ...buildTestNodes(vacant.filter((profile) => hasTestData(folder, found, profile)))]
  const nodes = [...own, ...added]
  if (added.length === 0) return { ...found, nodes }
  if (added.length > apart.length && nodes.filter(({ metadata }) => metadata.name === TEST_DEVICE).length > 1)
    throw new InvalidFolderError([
      `${folder}: the test set is the evaluator "${TEST_DEVICE}", but another device has this name; rename that device`,
    ])
  const restrict = (selector: LabelSelector): LabelSelector => excludeApart(selector, added)
  return {
    rounds: found.rounds,
    nodes,
    profiles: found.profiles.map((profile) =>
      evaluating.includes(profile)
        ? profile
        : { ...profile, spec: { ...profile.spec, nodeSelector: restrict(profile.spec.nodeSelector) } },
    ),
    models: found.models.map(({ spec: { serving, ...spec }, ...model }) => ({
      ...model,
      spec: {
        ...spec,
        ...(serving && { serving: { ...serving, nodeSelector: restrict(serving.nodeSelector) } }),
      },
    })),
  }
}

/** Returns the evaluators among the directories in data/. They keep their data if virtual devices replace the others. */
export function setEvaluatorsApart(found: Manifests, manifests: Node[], dirs: readonly string[]): Node[] {
  const evaluating = listEvaluatorProfiles(found)
  return (buildNodes(manifests, dirs, found, evaluating) ?? manifests)
    .filter((node) => dirs.includes(node.metadata.name) && evaluating.some((each) => selects(each, node)))
    .map(({ metadata: { name, labels } }) => toNode(name, { ...labels, [APART_LABEL]: 'Directory' }))
}

const toNode = (name: string, labels: Record<string, string>): Node => ({
  apiVersion: 'v1',
  kind: 'Node',
  metadata: { name, labels },
})

function excludeApart(selector: LabelSelector, apart: readonly Node[]): LabelSelector {
  if (!apart.some(({ metadata }) => matchesSelector(selector, metadata.labels ?? {}))) return selector
  const { matchExpressions = [] } = selector
  return {
    ...selector,
    matchExpressions: [...matchExpressions, { key: APART_LABEL, operator: 'DoesNotExist' }],
  }
}

/** Such a profile would turn every device into an evaluator. */
function findAmbiguousProfiles(found: Manifests, generated: Node[], devices: readonly string[]): Finding[] {
  const profiles = new Set(listEvaluatorRoles(found).flatMap((role) => listProfiles(role, found.profiles)))
  return [...profiles].flatMap((profile) => {
    const node = generated.find((each) => selects(profile, each))
    if (!node || listHostNames(profile.spec.nodeSelector).some((name) => devices.includes(name))) return []
    const text = `it also selects device ${node.metadata.name}, which could then only evaluate; select the evaluators by a label of their own or by kubernetes.io/hostname, or add Node manifests`
    return [inField(profile, 'spec.nodeSelector', text)]
  })
}

function hasTestData(folder: string, found: Manifests, profile: Profile): boolean {
  const { datasets } = toDataProfile(profile).spec
  return listEvaluatorRoles(found).some((role) => {
    const dataset = datasets.find(({ name }) => name === role.spec.dataset)
    const isListed = listProfiles(role, [profile]).length > 0
    return isListed && dataset && findTestData(folder, dataset, getCampaignType(role.spec).usesReaders)
  })
}

/** If the profiles' selectors conflict, the earlier ones get the device. */
function buildTestNodes(profiles: readonly Profile[]): Node[] {
  const selectors: LabelSelector[] = []
  let labels: Record<string, string> | undefined
  for (const { spec } of profiles) {
    const all = [...selectors, spec.nodeSelector]
    // A profile may name a node of the cluster.
    const hosts = [TEST_DEVICE, ...all.flatMap(listHostNames)]
    const found = hosts.map((host) => generateLabels(host, all)).find(Boolean)
    if (found) selectors.push(spec.nodeSelector)
    labels = found ?? labels
  }
  return labels ? [toNode(TEST_DEVICE, { ...labels, [APART_LABEL]: TEST_SET_DATA })] : []
}

/** Returns a warning for each campaign whose evaluators' profiles select no device. */
export function findMissingEvaluators(folder: string, fleet: FolderFleet): Finding[] {
  return listEvaluatorRoles(fleet).flatMap((role) => {
    const profiles = listProfiles(role, fleet.profiles)
    if (profiles.some((profile) => fleet.nodes.some((node) => selects(profile, node)))) return []
    const cause = profiles.some((profile) => hasTestData(folder, fleet, profile))
      ? 'the test set cannot be one; select a device in data/ by kubernetes.io/hostname or with a Node manifest'
      : `there is no test set for their data set; add ${join(folder, 'test.csv')} or ${join(folder, 'test/')}`
    return [
      inField(
        role,
        role.fields.profiles,
        `a local run has no evaluator, because the profiles select no device and ${cause}`,
      ),
    ]
  })
}
