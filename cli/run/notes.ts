import { basename, join } from 'node:path'
import { parseConfigMapUri } from '#crds/edge-model/edge-model.ts'
import type { CampaignFolder } from '#local/folder/campaign-folder.ts'
import { DATA_DIR } from '#local/folder/manifests.ts'
import { formatCommand, runsUserCode } from '#local/folder/trainers.ts'

export const CLUSTER_DIFFERENCES = `Same as on a cluster: the operator's reconcilers, the hub, training, the agents, and their protocol and files.
Not tested locally: scheduling, image pulls, memory limits, Pod Security, leader election, network links (docs/guides/local.md).`

const MEMORY_NOTE_THRESHOLD = 16
/** Measured memory use: the hub plus the operator (`cloud`), one training process, and one agent. */
const MEBIBYTES = { cloud: 290, training: 115, agent: 125 }

export function formatMemoryNote(nodes: number, withData: number): string[] {
  if (nodes <= MEMORY_NOTE_THRESHOLD) return []
  const gibibytes = (MEBIBYTES.cloud + MEBIBYTES.agent * nodes + MEBIBYTES.training * withData) / 1024
  return [
    `Estimated memory use: ${gibibytes.toFixed(1)} GiB. \`tributary simulate\` trains hundreds of devices in one process.`,
  ]
}

export function formatMissingData(folder: string, device: string, hostPaths: readonly string[]): string {
  const names = hostPaths.map((path) => basename(path))
  // Files that share a name need their directories.
  const parts = new Set(names).size === names.length ? names : hostPaths
  const files = parts.map((part) => join(folder, DATA_DIR, device, part))
  return `${device} has no file for ${hostPaths.join(', ')}; create ${files.join(', ')}`
}

function formatModelSteps({ path, models, downloads }: CampaignFolder): string[] {
  const uploads: string[] = []
  const filesByConfigMap = new Map<string, Set<string>>()
  for (const { metadata, spec } of models) {
    const storageUri = spec.source?.storageUri ?? ''
    const source = parseConfigMapUri(storageUri)
    if (!source) continue
    const { name, key } = source
    if (downloads.has(storageUri)) {
      uploads.push(
        `put ${path}/${key} on an HTTPS server and set spec.source of EdgeModel ${metadata.name} as shown above`,
      )
      continue
    }
    const configMap =
      metadata.namespace === 'default' ? name : `${name} --namespace=${metadata.namespace ?? ''}`
    filesByConfigMap.getOrInsertComputed(configMap, () => new Set()).add(`--from-file=${key}=${path}/${key}`)
  }
  const creations = [...filesByConfigMap].map(
    ([name, files]) => `kubectl create configmap ${name} ${formatCommand([...files])}`,
  )
  return [...uploads, ...creations]
}

export function formatClusterCommands(folder: CampaignFolder): string {
  const { path, manifests, rounds, profiles, hasNodeManifests } = folder
  const files = [...formatModelSteps(folder), ...(hasNodeManifests ? ['remove the Node manifests'] : [])]
  const install = 'install the chart (docs/guides/install.md)'
  const trainers = rounds.some(runsUserCode)
    ? [
        `push the trainer's image and allow it in the chart (tributary check ${formatCommand([path])} prints the values)`,
      ]
    : []
  const apply = profiles.some(({ spec }) => spec.sensors?.length)
    ? `set the sensors' addresses and apply ${formatCommand([manifests])}, the campaigns only once the nodes have readings (docs/guides/devices.md)`
    : `kubectl apply -f ${formatCommand([manifests])}`
  return ['On a cluster:', install, ...trainers, ...files, apply].join('\n  ')
}
