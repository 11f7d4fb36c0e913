// The leader's part of a rotation. It passes the hub's CAs to the pods in other namespaces, which cannot mount the trust
// ConfigMap, and it reports who has which key.
import { HUB_CA_ANNOTATION, LABELS } from '#crds/common/names.ts'
import { getErrorMessage } from '#util/errors.ts'
import { pollTasks } from '../bootstrap/follow-trust.ts'
import type { TrustState } from '#federation/wire/generated/tributary.ts'
import { TRUST_REPORT, type TrustReport } from '../bootstrap/trust.ts'
import type { KubeClient } from '../kube/api.ts'
import { ApiError } from '../kube/errors.ts'
import { configMaps, type Pod, pods } from '../kube/resources.ts'
import type { Logger } from '../kube/types.ts'
import type { EdgePodSettings } from '../pods/edge-pod.ts'
import type { Installation } from './deleted-campaigns.ts'

/** The second pass finds the pods that were being created during the first. */
const CLEAN_PASSES = 2

export interface TrustSource {
  issuerSecret: string | undefined
  readTrust: () => Promise<TrustState>
}

interface SpreadOptions extends TrustSource {
  client: KubeClient
  log: Logger
  installation: Installation
  podSettings: EdgePodSettings
  onChange: () => void
}

export async function spreadTrust(options: SpreadOptions, signal: AbortSignal): Promise<void> {
  let authorities = options.podSettings.hubCertificateAuthority
  let cleanPasses = 0
  const annotate = async (): Promise<void> => {
    if (authorities !== options.podSettings.hubCertificateAuthority) {
      authorities = options.podSettings.hubCertificateAuthority
      cleanPasses = 0
      options.onChange()
    }
    if (cleanPasses >= CLEAN_PASSES) return
    cleanPasses = (await annotatePods(options.client, authorities)) > 0 ? 0 : cleanPasses + 1
  }
  const tasks = { "pass the hub's CAs to pods": annotate, 'report on the keys': () => ensureReport(options) }
  await pollTasks(tasks, options.log, signal)
}

/** Returns how many pods were outdated. A pod without the annotation has no file that would show it. */
async function annotatePods(client: KubeClient, authorities: string): Promise<number> {
  const isOutdated = ({ metadata }: Pod): boolean =>
    (metadata.annotations?.[HUB_CA_ANNOTATION] ?? authorities) !== authorities
  const outdated = (await client.listAll(pods, { labelSelector: `${LABELS.managedBy}=tributary` })).filter(
    isOutdated,
  )
  const patch = { metadata: { annotations: { [HUB_CA_ANNOTATION]: authorities } } }
  const errors: unknown[] = []
  for (const { metadata } of outdated)
    await client.mergePatch(pods, metadata, patch).catch((error: unknown) => errors.push(error))
  const failure = errors.find((error) => !(error instanceof ApiError && error.isNotFound))
  if (failure) throw new Error(getErrorMessage(failure))
  return outdated.length
}

/** The CLI deletes the report to get a new one, so an idle cluster causes no writes. */
async function ensureReport({ client, installation, issuerSecret, readTrust }: SpreadOptions): Promise<void> {
  const { namespace, ownerReferences } = installation
  if (await client.get(configMaps, { namespace, name: TRUST_REPORT })) return
  const report: TrustReport = {
    formatVersion: 1,
    issuerSecret,
    hub: await readTrust().catch(() => undefined),
  }
  await client.create(configMaps, {
    apiVersion: 'v1',
    kind: 'ConfigMap',
    metadata: { name: TRUST_REPORT, namespace, ownerReferences },
    data: { report: JSON.stringify(report) },
  })
}
