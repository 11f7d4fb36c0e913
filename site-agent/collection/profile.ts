// Reads the owner's DeviceProfile, and builds the collector's configuration from it as the operator does for a node. No
// other file of the site imports the schemas of the custom resources. They are large, so load this file lazily.
import { basename, join } from 'node:path'
import { buildCollectorConfig, findConfigError, listLearnedByModel } from '#collection/collector-config.ts'
import { findMismatch } from '#collection/model-fit.ts'
import { DeviceProfileSpec } from '#crds/device-profile/device-profile.ts'
import { withFiles } from '#crds/device-profile/readings.ts'
import { isCamera } from '#crds/device-profile/sensors.ts'
import { profileWarnings } from '#crds/device-profile/warnings.ts'
import { readManifests } from '#crds/validation/read.ts'
import { validate } from '#crds/validation/validate.ts'
import type { ModelFacts } from '#federation/sites/model-facts.ts'
import type { ProfileFacts, SensorData } from '../policy.ts'

interface ProfileContext {
  /** The values of --namespace. */
  readonly namespaces: readonly string[]
  readonly readingsFolder: string
  readonly secretsFolder?: string | undefined
}

export interface CollectorPlan {
  readonly configuration: string
  readonly learned: readonly [model: string, placeholders: string[]][]
}

export interface SiteProfile extends ProfileFacts {
  readonly name: string
  /** The file's content. */
  readonly text: string
  readonly warnings: readonly string[]
  /** Configures the collector. An actuator stays in its fail-safe state if its model is missing or does not suit it. */
  plan(models: ReadonlyMap<string, ModelFacts>): CollectorPlan & { mismatches: string[] }
}

/** Throws if the profile is invalid or a site cannot run it. The error says which fields are wrong. */
export function parseProfile(bytes: Uint8Array, context: ProfileContext): SiteProfile {
  const { name, namespace: given, spec } = readDeviceProfile(bytes)
  const unsupported = [...listUnsupported(spec), ...listMissingSecrets(spec, context)]
  if (unsupported.length > 0) throw new Error(unsupported.join('; '))
  const { actuators = [] } = spec
  const profile = { name, namespace: actuators.length > 0 ? findNamespace(given, context) : '', spec }
  // Pass '' to skip the size limit. Only pods need that limit, as their configuration is in an environment variable.
  const invalid = findConfigError(profile, '')
  if (invalid) throw new Error(invalid)
  return {
    name,
    text: Buffer.from(bytes).toString(),
    namespace: profile.namespace,
    models: [...new Set(actuators.map(({ model }) => model))],
    datasets: new Map(withFiles(profile).datasets.map((each) => [each.name, toSensorData(each, context)])),
    warnings: [...describeSelection(spec), ...profileWarnings(spec)],
    plan: (models) => ({
      configuration: buildCollectorConfig(profile, models),
      learned: listLearnedByModel(profile, models),
      mismatches: actuators.flatMap((actuator) => {
        const model = models.get(actuator.model)
        const problem = model && findMismatch(actuator, model, spec)
        return problem ? `actuator ${actuator.name}: ${problem}` : []
      }),
    }),
  }
}

function readDeviceProfile(bytes: Uint8Array): { name: string; namespace?: string; spec: DeviceProfileSpec } {
  const [manifest, ...others] = readManifests(bytes)
  if (manifest?.['kind'] !== 'DeviceProfile' || others.length > 0)
    throw new Error('expected one DeviceProfile, and no other object')
  const { object, errors } = validate(manifest)
  if (errors.length > 0) throw new Error(errors.join('; '))
  const { name, namespace } = object['metadata'] as { name: string; namespace?: string }
  return { name, ...(namespace && { namespace }), spec: DeviceProfileSpec.parse(object['spec']) }
}

function listUnsupported({ sensors = [], datasets, microcontrollers, link }: DeviceProfileSpec): string[] {
  return [
    sensors.length === 0 && 'spec.sensors: a profile of a site needs a sensor',
    ...sensors.map(
      (sensor, index) => isCamera(sensor) && `spec.sensors[${index}]: a site runs no cameras; remove it`,
    ),
    ...datasets.flatMap(({ name, hostPath, report }, index) => [
      hostPath !== undefined &&
        `spec.datasets[${index}].hostPath: the center's DeviceProfile describes a site's files; remove this data set, and give its path with --dataset ${name}=PATH, or in the chart's datasets.${name}`,
      report !== undefined &&
        `spec.datasets[${index}].report: a site has no twins, because they would send the names of its devices; remove it`,
    ]),
    microcontrollers !== undefined &&
      'spec.microcontrollers: a site offers no models to microcontrollers; remove it',
    link !== undefined &&
      "spec.link: a site belongs to no zone, and the center's DeviceProfile limits its transfers; remove it",
  ].filter((problem) => problem !== false)
}

function listMissingSecrets(
  { sensors = [], actuators = [] }: DeviceProfileSpec,
  { secretsFolder }: ProfileContext,
): string[] {
  if (secretsFolder !== undefined) return []
  const names = [...sensors, ...actuators].flatMap(
    ({ mqtt, opcua }) => (mqtt ?? opcua)?.secretRef?.name ?? [],
  )
  return [...new Set(names)].map(
    (name) => `secretRef ${name}: pass --secrets-folder DIR, and put the Secret's files into DIR/${name}/`,
  )
}

function findNamespace(given: string | undefined, { namespaces }: ProfileContext): string {
  const [only, ...others] = given === undefined ? namespaces : namespaces.filter((each) => each === given)
  if (only !== undefined && others.length === 0) return only
  throw new Error(
    `metadata.namespace: ${given ?? 'it is absent'}, but the actuators' models must be in one of the site's namespaces: ${namespaces.join(', ')}; set it to one of them, or change --namespace`,
  )
}

function toSensorData(
  dataset: ReturnType<typeof withFiles>['datasets'][number],
  { readingsFolder }: ProfileContext,
): SensorData {
  const { hostPath, sqlite, time, groupBy, reread, collected, stepSeconds, calendar } = dataset
  return {
    path: join(readingsFolder, basename(hostPath)),
    layout: { sqlite, time, groupBy, reread, collected, stepSeconds },
    calendar,
    labelColumns: dataset.labelColumns,
    minCellCount: dataset.minCellCount,
  }
}

/** Warns that a site ignores the profile's selector. An empty selector is fine, as the schema requires the field. */
function describeSelection({ nodeSelector, includeSites }: DeviceProfileSpec): string[] {
  return Object.keys(nodeSelector).length > 0 || includeSites !== undefined
    ? [
        'nodeSelector and includeSites have no effect here, because the profile applies to this site alone; write nodeSelector: {}',
      ]
    : []
}
