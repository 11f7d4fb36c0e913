// Builds a fleet's devices and their data. Campaigns on the same data set get the same devices and rows.
import { join, resolve } from 'node:path'
import { hasConversions } from '#crds/device-profile/reading-rules.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { Random } from '#training/random.ts'
import { resolveDatasetPath } from '#local/device-data.ts'
import { readCampaignFolder, readFolderManifests } from '#local/folder/campaign-folder.ts'
import { listEvaluatorProfiles } from '#local/folder/evaluators.ts'
import { listSelectors } from '#local/folder/nodes.ts'
import { isApart, locateDeviceData } from '#local/folder/test-set.ts'
import type { Candidate } from '#operator/federated-round/participants/participants.ts'
import { getCandidates } from './candidates.ts'
import { readByDevice } from './fleet/split-by-column.ts'
import type { DeviceParts } from './engine/device.ts'
import { createOutageSchedule, drawSpeeds, NO_OUTAGE } from './fleet/speeds-and-outages.ts'
import { assignGroups, buildGroupNodes } from './fleet/groups.ts'
import { resolveDeviceLink } from './fleet/links.ts'
import { drawBattery } from './fleet/battery.ts'
import { FleetError, type Fleet, type Split } from './fleet/fleet.ts'
import type { SimulationInput } from './input.ts'
import { partitionRows } from './fleet/split.ts'
import {
  readDeviceData,
  readSharedData,
  hasFiles,
  type SharedData,
  countRows,
  type DeviceData,
} from './fleet/tables.ts'

const SPLIT_STREAM = 0x73_70_6c_69

/** Returns the device names if the devices share a data set. Returns undefined if each has its own directory. */
export async function listVirtualDevices(folder: string, fleet: Fleet): Promise<string[] | undefined> {
  const { devices = 0, data } = fleet
  const { split, file = '' } = data
  if (split.type === 'Folders') return undefined
  if (split.type === 'Column')
    return await readDeviceNames(folder, fleet, resolve(folder, file), split.column)
  const digits = String(devices).length
  return Array.from({ length: devices }, (_, index) => `device-${String(index + 1).padStart(digits, '0')}`)
}

/** Uses a placeholder device, because reading the file requires a device's data set configuration. */
async function readDeviceNames(
  folder: string,
  fleet: Fleet,
  path: string,
  column: string,
): Promise<string[]> {
  const placeholder = await choosePlaceholderName(folder)
  const groups = fleet.groups
    ?.filter(({ profile }) => profile)
    .slice(0, 1)
    .map((group) => ({ ...group, devices: 1 }))
  const nodes = await buildGroupNodes(folder, { groups }, [placeholder])
  const campaign = await readCampaignFolder(folder, { virtual: [placeholder], nodes })
  const datasets = campaign.rounds.flatMap(
    (round) => getCandidates(campaign, round).get(placeholder)?.dataset ?? [],
  )
  // Return the placeholder; the simulation then reports that no device has the data set.
  if (datasets.length === 0) return [placeholder]
  if (datasets.some(hasFiles))
    throw FleetError.of(
      'data.split.type',
      'Column',
      'images and audio have no columns; use Folders or Dirichlet',
    )
  const names = new Set<string>()
  for (const dataset of new Map(datasets.map((one) => [JSON.stringify(one), one])).values()) {
    const { rows } = await rethrowAsFleetError(readByDevice(path, dataset, column))
    for (const name of rows.keys()) names.add(name)
  }
  return [...names]
}

/** If a selector lists devices by hostname, the placeholder must use one of those names. */
async function choosePlaceholderName(folder: string): Promise<string> {
  const { found } = await readFolderManifests(folder)
  const evaluating = listEvaluatorProfiles(found)
  const byName = listSelectors({
    ...found,
    profiles: found.profiles.filter((each) => !evaluating.includes(each)),
  })
    .flatMap((selector) => selector.matchExpressions ?? [])
    .find(({ key, operator }) => key === 'kubernetes.io/hostname' && operator === 'In')
  return byName?.values?.[0] ?? 'stand-in'
}

type Candidates = ReadonlyMap<string, Candidate>

export async function loadDeviceData(
  prepared: SimulationInput,
  candidates: Candidates,
): Promise<Map<string, DeviceData>> {
  const { folder, fleet } = prepared
  const parts = new Map<string, DeviceData>()
  for (const [name, { node, dataset }] of candidates)
    if (fleet.data.split.type === 'Folders' || isApart(node))
      parts.set(name, await readDeviceData(locateDeviceData(resolve(folder), node, dataset), dataset))
  const first = [...candidates.values()].find(({ node }) => !parts.has(node.name))
  if (!first) return parts
  const { table, rows } = await partitionSharedData(prepared, first.dataset)
  for (const [name, deviceData] of rows) parts.set(name, { table, rows: deviceData })
  return parts
}

async function partitionSharedData(
  { folder, fleet, campaign }: SimulationInput,
  dataset: Candidate['dataset'],
): Promise<{ table: SharedData; rows: ReadonlyMap<string, Uint32Array> }> {
  const { split, file } = fleet.data
  const path = resolve(folder, file ?? '')
  if (split.type === 'Column') return await rethrowAsFleetError(readByDevice(path, dataset, split.column))
  if (split.type === 'Folders') throw new Error('unreachable: the Folders split has no shared rows')
  if (file === undefined) assertOneConversion(split, campaign)
  const apart = listApart(campaign)
  const paths =
    file === undefined
      ? [...campaign.data].flatMap(([name, dir]) =>
          apart.includes(name) ? [] : resolveDatasetPath(dir, dataset),
        )
      : [dataset.labels ? join(path, dataset.files ?? '') : path]
  const table = await rethrowAsFleetError(readSharedData(paths, dataset))
  if (split.type !== 'Even') assertOneLabel(split, 'folders' in table ? table : dataset, hasFiles(dataset))
  // Split the rows among all devices, even non-participants, so that a device's rows are equal in all campaigns.
  const names = getNodeNames(campaign)
  const random = new Random(fleet.seed, SPLIT_STREAM)
  const parts = partitionRows(split, { count: table.rows, labels: table.labels }, names.length, random)
  return { table, rows: new Map(names.map((name, index) => [name, parts[index] ?? new Uint32Array()])) }
}

/**
 * Warns if the simulation spreads one time series or subject (such as a patient) over several devices. One device then
 * trains on samples much like those that another holds out, which inflates the scores.
 */
export function warnOfScatteredSamples({ type }: Split, data: Iterable<DeviceData>): string[] {
  const [own] = data
  if (type === 'Folders' || type === 'Column' || !own || 'reason' in own || 'folders' in own.table) return []
  if (!own.table.spans && !own.table.groups) return []
  return [
    `data.split.type is ${type}, which spreads each series or subject over several devices, so the held-out scores may be too good; use Folders in fleet.yaml, with a directory for each device`,
  ]
}

/** Pooled directories are read with one profile's settings, which would convert the values of the wrong nodes. */
function assertOneConversion({ type }: Split, campaign: SimulationInput['campaign']): void {
  const evaluating = listEvaluatorProfiles(campaign)
  const datasets = campaign.profiles
    .filter((each) => !evaluating.includes(each))
    .flatMap(({ spec }) => spec.datasets)
  for (const [name, same] of Map.groupBy(datasets, (dataset) => dataset.name)) {
    if (new Set(same.map((each) => hasConversions(each) && JSON.stringify(each.columns))).size === 1) continue
    const problem = `the profiles convert data set ${name} differently, so its directories cannot be pooled`
    throw FleetError.of('data.split.type', type, `${problem}; use Folders`)
  }
}

function assertOneLabel(
  { type }: Split,
  { labelColumns }: Pick<SharedData, 'labelColumns'>,
  isMedia: boolean,
): void {
  const { length } = labelColumns
  if (length === 1 || (length === 0 && !isMedia)) return
  const problem =
    length === 0 ? 'the files have masks or no labels' : `the data set has ${length} label columns`
  throw FleetError.of('data.split.type', type, `${problem}, so it cannot be split by class; use Even`)
}

/** An error in shared data belongs to no single device, so it is reported as a FleetError. */
async function rethrowAsFleetError<Result>(reading: Promise<Result>): Promise<Result> {
  try {
    return await reading
  } catch (error) {
    if (error instanceof TrainingFailure) throw new FleetError(error.message)
    throw error
  }
}

/** Returns the devices that have data, sorted by name. Other devices never affect a device's speed or outages. */
export function buildDevices(
  { fleet, campaign }: SimulationInput,
  candidates: Candidates,
  data: ReadonlyMap<string, DeviceData>,
): DeviceParts[] {
  const names = getNodeNames(campaign)
  const groups = assignGroups(fleet, names)
  const settings = names.map((name) => ({ ...fleet, ...groups.get(name) }))
  const speeds = drawSpeeds(fleet.seed, settings)
  const selects = campaign.rounds.some(({ spec }) => spec.participants.selection)
  // fleet.yaml does not describe these evaluators, so they compute at once and are never offline.
  const apart = listApart(campaign).flatMap((name) => {
    const deviceData = data.get(name)
    const speed = { secondsPerStep: 0, bytesPerSecond: undefined, uploadBytesPerSecond: undefined }
    const link = resolveDeviceLink(speed, candidates.get(name) ?? {}, selects)
    return deviceData
      ? [{ name, secondsPerStep: 0, link, rows: countRows(deviceData), absences: () => NO_OUTAGE }]
      : []
  })
  const others = names.flatMap((name, index) => {
    const deviceData = data.get(name)
    const speed = speeds[index]
    if (!deviceData || !speed) return []
    return [
      {
        secondsPerStep: speed.secondsPerStep,
        link: resolveDeviceLink(speed, candidates.get(name) ?? {}, selects),
        battery: drawBattery(settings[index]?.battery, fleet.seed, index),
        name,
        rows: countRows(deviceData),
        absences: createOutageSchedule(fleet, index),
      },
    ]
  })
  return [...others, ...apart]
}

function getNodeNames({ nodes }: SimulationInput['campaign']): string[] {
  return nodes.flatMap(({ metadata }) => (isApart(metadata) ? [] : metadata.name)).sort()
}

function listApart({ nodes }: SimulationInput['campaign']): string[] {
  return nodes.flatMap(({ metadata }) => (isApart(metadata) ? metadata.name : []))
}
