// The data set location, bandwidth limit and role from a DeviceProfile. A training pod is replaced if they change.
import type { RateLimits } from '#crds/device-profile/link.ts'
import { type CampaignType, getType } from '#federation/campaign-types.ts'
import type { EnvironmentVariable, Pod, PodSpec, Volume } from '#operator/kube/resources.ts'
import { findOwnContainer } from '#operator/runtime/own-container.ts'
import { memoize } from '#util/memoize.ts'
import type { TrainingPod } from '../types.ts'

type ProfileConfig = Pick<TrainingPod, 'dataset' | 'isEvaluator' | keyof RateLimits>

export const DATA_DIR = '/data'
export const DATA_VOLUME = 'data'
const LABELS_DIR = '/labels'
export const LABELS_VOLUME = 'labels'
const HOST_VOLUMES = [DATA_VOLUME, LABELS_VOLUME]
const DATASET = 'TRIBUTARY_DATASET'
const BYTES_PER_SECOND = 'TRIBUTARY_BYTES_PER_SECOND'
const DOWNLOAD_BYTES_PER_SECOND = 'TRIBUTARY_DOWNLOAD_BYTES_PER_SECOND'
const EVALUATOR = 'TRIBUTARY_EVALUATOR'
const VARIABLES = [DATASET, BYTES_PER_SECOND, DOWNLOAD_BYTES_PER_SECOND, EVALUATOR]

export type DatasetLocation = Pick<TrainingPod['dataset'], 'hostPath' | 'files'>

export function splitDatasetPath({ hostPath, files }: DatasetLocation): {
  readonly dir: string
  readonly name: string
} {
  const end = hostPath.lastIndexOf('/')
  if (files !== undefined) return { dir: hostPath, name: files }
  return { dir: hostPath.slice(0, end) || '/', name: hostPath.slice(end + 1) }
}

/** The built-in reader gets the directory that contains the data set. A container trainer gets a named file alone. */
function getDataSource(
  dataset: DatasetLocation,
  { usesReaders }: CampaignType,
): NonNullable<Volume['hostPath']> {
  // File, because FileOrCreate would put an empty file where the data belongs.
  if (!usesReaders && dataset.files === undefined) return { path: dataset.hostPath, type: 'File' }
  // With DirectoryOrCreate, a missing directory causes DatasetUnreadable, not a pod stuck in ContainerCreating.
  return { path: splitDatasetPath(dataset).dir, type: 'DirectoryOrCreate' }
}

/** The data set, and the table of its delayed labels if it has one. */
export function listDataVolumes(config: Pick<TrainingPod, 'dataset'>, type: CampaignType): Volume[] {
  const labels = config.dataset.labelsFrom?.table
  return [
    { name: DATA_VOLUME, hostPath: getDataSource(config.dataset, type) },
    ...(labels ? [{ name: LABELS_VOLUME, hostPath: getDataSource(labels, type) }] : []),
  ]
}

export function toDataMount({ name }: Volume): { name: string; mountPath: string; readOnly: true } {
  return { name, mountPath: name === DATA_VOLUME ? DATA_DIR : LABELS_DIR, readOnly: true }
}

/** Replaces the location of a table of delayed labels by the path under which a reader finds it. */
export function withLabelsPath<Settings extends Pick<TrainingPod['dataset'], 'labelsFrom'>>(
  settings: Settings,
  locate: (table: DatasetLocation) => string,
): Omit<Settings, 'labelsFrom'> {
  if (!settings.labelsFrom?.table) return settings
  const { hostPath: _path, files: _files, ...layout } = settings.labelsFrom.table
  const table = { path: locate(settings.labelsFrom.table), ...layout }
  return { ...settings, labelsFrom: { ...settings.labelsFrom, table } }
}

export function buildProfileEnv(config: ProfileConfig): EnvironmentVariable[] {
  const role = config.isEvaluator ? [{ name: EVALUATOR, value: 'true' }] : []
  return [{ name: DATASET, value: serializeDataset(config.dataset) }, ...buildRateLimitEnv(config), ...role]
}

/** Memoized, because all nodes of a profile share the same data set object. */
const serializeDataset = memoize((dataset: ProfileConfig['dataset']): string => {
  const {
    hostPath: _path,
    files,
    labelColumns,
    ...others
  } = withLabelsPath(dataset, (table) => `${LABELS_DIR}/${splitDatasetPath(table).name}`)
  const path = `${DATA_DIR}/${splitDatasetPath(dataset).name}`
  // Keep the key order: this text must match the text in pods that older releases created.
  return JSON.stringify({ labelColumns, path, ...others, ...(others.labels && { files }) })
})

export function buildRateLimitEnv({
  bytesPerSecond,
  downloadBytesPerSecond,
}: RateLimits): EnvironmentVariable[] {
  const limits = { [BYTES_PER_SECOND]: bytesPerSecond, [DOWNLOAD_BYTES_PER_SECOND]: downloadBytesPerSecond }
  return Object.entries(limits).flatMap(([name, limit]) =>
    limit === undefined ? [] : [{ name, value: String(limit) }],
  )
}

/** Extracts the fields of a pod that `actualConfigKey` reads. */
export function pickProfileFields(pod: Pod): Pick<PodSpec, 'containers' | 'volumes'> {
  const container = findOwnContainer(pod)
  const env = container?.env?.filter(({ name }) => VARIABLES.includes(name))
  return {
    containers: container ? [{ name: container.name, image: container.image, env }] : [],
    volumes: pod.spec?.volumes?.filter(({ name }) => HOST_VOLUMES.includes(name)),
  }
}

export function isEvaluatorPod({ spec }: Pod): boolean {
  return spec?.containers[0]?.env?.some(({ name }) => name === EVALUATOR) === true
}

/** The pod is outdated if this key differs from `desiredConfigKey`. */
export function actualConfigKey({ spec }: Pod): string {
  return toConfigKey(spec?.volumes ?? [], spec?.containers[0]?.env ?? [])
}

export function desiredConfigKey(config: ProfileConfig, type = getType()): string {
  return toConfigKey(listDataVolumes(config, type), buildProfileEnv(config))
}

function toConfigKey(volumes: readonly Volume[], environment: readonly EnvironmentVariable[]): string {
  const values = VARIABLES.map((wanted) => {
    return environment.find(({ name }) => name === wanted)?.value
  })
  const [source, labels] = HOST_VOLUMES.map((wanted) => volumes.find(({ name }) => name === wanted)?.hostPath)
  return JSON.stringify([source?.path, source?.type === 'File', ...values, ...(labels ? [labels.path] : [])])
}
