// Assigns virtual devices to the groups of fleet.yaml, and gives them the labels of their group's DeviceProfile.
import { listProfileNames } from '#crds/federated-round/spec-access.ts'
import { readFolderManifests, type CampaignFolder } from '#local/folder/campaign-folder.ts'
import { generateLabels } from '#local/folder/node-labels.ts'
import { isApart } from '#local/folder/test-set.ts'
import type { Node } from '#operator/kube/resources.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import { FleetError, type Fleet, type Group } from './fleet.ts'

type Groups = Pick<Fleet, 'groups'>
type Assigned = Group & { readonly index: number }

/** A group with a number takes the next devices, in the order of their names, that no group names. */
export function assignGroups({ groups = [] }: Groups, devices: readonly string[]): Map<string, Assigned> {
  const assigned = new Map<string, Assigned>()
  const free = new Set(devices.toSorted())
  const namedFirst = [...groups.entries()].sort(([, a], [, b]) => +isCounted(a) - +isCounted(b))
  for (const [index, group] of namedFirst) {
    const fail = (value: unknown, message: string) => FleetError.of(`groups.${index}.devices`, value, message)
    if (isCounted(group) && group.devices > free.size)
      throw fail(group.devices, `only ${free.size} of the ${devices.length} devices are in no other group`)
    for (const name of typeof group.devices === 'number'
      ? [...free].slice(0, group.devices)
      : group.devices) {
      if (assigned.has(name)) throw fail(name, 'a device can be in only one group')
      if (!free.delete(name))
        throw fail(name, `expected the name of a device, such as ${devices[0] ?? 'a directory in data/'}`)
      assigned.set(name, { ...group, index })
    }
  }
  return assigned
}

const isCounted = (group: Group): group is Group & { devices: number } => typeof group.devices === 'number'

/** Returns the Nodes of the devices whose group names a profile. */
export async function buildGroupNodes(
  folder: string,
  fleet: Groups,
  devices: readonly string[],
): Promise<Node[]> {
  if (!fleet.groups || devices.length === 0) return []
  const { profiles, rounds } = (await readFolderManifests(folder)).found
  const ofRounds = rounds.flatMap(({ spec }) => spec.participants.nodeSelector ?? [])
  return [...assignGroups(fleet, devices)].flatMap(([name, { profile, index }]) => {
    if (profile === undefined) return []
    const found = profiles.find(({ metadata }) => metadata.name === profile)
    const names = profiles.map(({ metadata }) => metadata.name).join(', ')
    if (!found) throw FleetError.of(`groups.${index}.profile`, profile, `expected one of ${names}`)
    const own = found.spec.nodeSelector
    const labels = generateLabels(name, [...ofRounds, own]) ?? generateLabels(name, [own])
    if (!labels) throw FleetError.of(`groups.${index}.profile`, profile, `its nodeSelector excludes ${name}`)
    return [{ apiVersion: 'v1', kind: 'Node', metadata: { name, labels } }]
  })
}

/** A node belongs to the first of a campaign's profiles that matches it, which must be the one that its group names. */
export function validateGroups(fleet: Groups, { nodes, profiles, rounds }: CampaignFolder): void {
  const groups = assignGroups(
    fleet,
    nodes.flatMap(({ metadata }) => (isApart(metadata) ? [] : metadata.name)),
  )
  const selectors = new Map(profiles.map(({ metadata, spec }) => [metadata.name, spec.nodeSelector]))
  for (const { name, labels = {} } of nodes.map(({ metadata }) => metadata)) {
    const { profile, index } = groups.get(name) ?? {}
    if (profile === undefined) continue
    for (const listed of rounds.map(({ spec }) => listProfileNames(spec))) {
      const first = listed.find((each) => matchesSelector(selectors.get(each), labels))
      if (first === profile || !listed.includes(profile)) continue
      const message = `DeviceProfile ${first} matches ${name} first; give the two profiles different nodeSelectors`
      throw FleetError.of(`groups.${index}.profile`, profile, message)
    }
  }
}
