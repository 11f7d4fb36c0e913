// Decides from the flags which collectors and programs a run starts, and describes what it leaves out. Pure.
import { join } from 'node:path'
import { sanitize } from '#insights/sanitize.ts'
import {
  canActuate,
  canCollect,
  listLiveSensors,
  wantsBirths,
  type Connect,
} from '#local/collectors/connections.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { RUN_FILE } from '#local/folder/manifests.ts'
import type { Program } from '#local/folder/programs.ts'
import { isTestDevice } from '#local/folder/test-set.ts'
import { formatCommand } from '#local/folder/trainers.ts'
import { findSensor } from '#collection/model-fit.ts'
import { matchesSelector } from '#operator/runtime/selector.ts'
import type { LiveFlags } from './options.ts'

type Folder = Pick<CampaignFolder, 'path' | 'profiles' | 'nodes'>
type Profile = Folder['profiles'][number]

export interface PlannedCollector {
  readonly node: string
  readonly profile: Profile
  readonly sensors: ReturnType<typeof listLiveSensors>
}

export interface LivePlan {
  readonly connect: Connect
  readonly rebirth: boolean
  readonly collectors: readonly PlannedCollector[]
  readonly programs: readonly Program[]
}

/** Returns undefined if the run has only files, as it does without flags. */
export function planLive(
  folder: Folder,
  programs: readonly Program[],
  flags: LiveFlags,
): LivePlan | undefined {
  if (!flags.collect && !flags.allowPrograms) return undefined
  const connect = flags.connect ?? 'none'
  const collectors = folder.profiles.flatMap((profile) => {
    const sensors = listLiveSensors(profile.spec, connect)
    return folder.nodes
      .filter(({ metadata }) => !isTestDevice(metadata))
      .filter(({ metadata }) => matchesSelector(profile.spec.nodeSelector, metadata.labels ?? {}))
      .flatMap(({ metadata }) => (sensors.length > 0 ? [{ node: metadata.name, profile, sensors }] : []))
  })
  return {
    connect,
    rebirth: flags.rebirth === true,
    collectors,
    programs: flags.allowPrograms ? programs : [],
  }
}

export function validateLive(folder: Folder, programs: readonly Program[], flags: LiveFlags): string[] {
  const file = join(folder.path, RUN_FILE)
  if (
    flags.rebirth &&
    !(flags.connect && folder.profiles.some(({ spec }) => spec.sensors?.some(wantsBirths)))
  )
    return [
      '--rebirth needs --connect sensors, and a Sparkplug sensor without requestRebirth: false; add what is missing, or remove the flag',
    ]
  if (flags.allowPrograms)
    return programs.length > 0
      ? []
      : [`--allow-programs: ${file} does not exist; create it, or remove the flag`]
  const plan = planLive(folder, programs, flags)
  if (plan) return plan.collectors.length > 0 ? [] : [explainNoCollectors(folder, plan.connect)]
  if (programs.length === 0) return []
  return [
    `${file} would run these commands in ${folder.path}, with your permissions and environment:`,
    ...programs.map(({ command }) => `  ${formatCommand(command)}`),
    'If you trust them, pass --allow-programs. With --collect instead, you publish the readings yourself.',
  ]
}

function explainNoCollectors({ path, profiles }: Folder, connect: Connect): string {
  const subject = `${path}: nothing to collect`
  if (profiles.some(({ spec }) => listLiveSensors(spec, connect).length > 0))
    return `${subject}: no Node matches a DeviceProfile with sensors; change its nodeSelector or the Node labels`
  return profiles.some(({ spec }) => spec.sensors?.length)
    ? `${subject}: no sensor uses MQTT; pass --connect sensors to read from the addresses in the manifests`
    : `${subject}: no DeviceProfile has sensors; add one, or run without --collect and the flags that imply it`
}

/** Returns a line for each part of the manifests that is skipped, changed, or connected to real equipment. */
export function describeConnections(folder: Folder, plan: LivePlan | undefined): string[] {
  return folder.profiles.flatMap((profile) =>
    [
      ...(plan ? describeProfile(profile, plan) : describeSkipped(profile)),
      ...(profile.spec.microcontrollers ? ['no model is offered to microcontrollers in a local run'] : []),
    ].map((line) => sanitize(`note: DeviceProfile "${profile.metadata.name}": ${line}`)),
  )
}

function describeSkipped({ spec }: Profile): string[] {
  if (!spec.sensors?.length) return []
  const remedy = listLiveSensors(spec, 'none').length > 0 ? '--collect' : '--connect sensors'
  return [
    `collectors are skipped, so sensors are read from data/ and no actuator runs; ${remedy} starts them`,
  ]
}

/** Returns the warning to print in case Sparkplug births go missing. Undefined if `--rebirth` would not help. */
export function suggestRebirth({ connect, rebirth, collectors }: LivePlan): string | undefined {
  return connect === 'sensors' && !rebirth && collectors.some(({ sensors }) => sensors.some(wantsBirths))
    ? 'Sparkplug births or values are missing; add --rebirth, which publishes a rebirth request to their edge nodes'
    : undefined
}

function describeProfile({ spec }: Profile, { connect, rebirth }: LivePlan): string[] {
  const sensors = (spec.sensors ?? []).flatMap((sensor) => {
    const { name, mqtt } = sensor
    if (!canCollect(sensor, connect))
      return [
        `sensor ${name} is read from data/, because it does not use MQTT; --connect sensors collects it`,
      ]
    const { address = '' } = mqtt ?? sensor.opcua ?? {}
    return [
      ...(connect === 'none' ? [] : [`sensor ${name} connects to ${address || 'its camera'}`]),
      ...(mqtt?.topic.startsWith('$share/') ? [`sensor ${name} subscribes without $share`] : []),
      ...(connect === 'sensors' && wantsBirths(sensor)
        ? [
            `sensor ${name} ${rebirth ? 'requests' : 'needs --rebirth to request'} the Sparkplug births that it misses`,
          ]
        : []),
    ]
  })
  const actuators = (spec.actuators ?? []).flatMap((actuator) => {
    const { name, mqtt, opcua } = actuator
    if (connect === 'all') return [`actuator ${name} sends commands to ${(mqtt ?? opcua)?.address ?? ''}`]
    if (!canActuate(actuator, connect))
      return [`actuator ${name} is skipped, because it does not use MQTT; --connect all drives it`]
    if (!canCollect(findSensor(actuator, spec) ?? {}, connect))
      return [`actuator ${name} is skipped, because its sensor is not collected`]
    return connect === 'sensors' ? [`actuator ${name} publishes to the embedded broker`] : []
  })
  return [...sensors, ...actuators]
}
