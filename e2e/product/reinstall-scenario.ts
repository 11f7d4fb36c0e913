// Replaces the operator's Deployment, and then the whole installation, while a campaign trains and agents serve.
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { EXAMPLE, startCampaign } from './campaign-namespace.ts'
import { getRound, type Ref, waitForCompletion, waitForRollout, waitForRound } from './campaign-status.ts'
import { CHART, installRelease, listObjects, NAMESPACE, type Release, uninstallTributary } from './install.ts'
import { waitForServed, withRequestLoad } from './request-load.ts'
import { type ResponseCounts, ResponseLog } from './response-log.ts'

const TIMEOUT_MS = 5 * 60_000

interface ReinstallResult {
  /** The UIDs of the Secrets and the public keys: at first, after the upgrade, and after the new installation. */
  keys: { secrets: string[]; trust: string }[]
  duringUpgrade: ResponseCounts
  duringReinstall: ResponseCounts
  /** Every distinct failure. No agent runs between the installations, so some requests find no server. */
  failures: string[]
  updated: string | undefined
}

/** Keeps all distinct failures, because the first few would be only those without a server. */
class FailureLog extends ResponseLog {
  readonly failures = new Set<string>()

  override recordFailure(node: string, model: string, message: string): void {
    super.recordFailure(node, model, message)
    this.failures.add(message)
  }
}

export async function replaceInstallation(
  cluster: Cluster,
  ref: Ref,
  values: Release['values'] = {},
): Promise<ReinstallResult> {
  const install = (): Promise<void> => installRelease(cluster, { chart: CHART, values })
  // The campaign cannot end before `finish` lowers its rounds.
  await startCampaign(cluster, ref.namespace, {
    rounds: 1000,
    participants: { profiles: [EXAMPLE], perRound: 1 },
    completion: { minUpdates: 1 },
    training: { epochs: 1 },
  })
  await waitForServed(cluster, ref, 1)
  await waitForRound(cluster, ref, {
    what: 'round 2',
    timeoutMs: TIMEOUT_MS,
    when: ({ round = 0 }) => round > 1,
  })
  const first = await readKeys(cluster)

  const upgrade = await withRequestLoad(cluster, [ref], async () => {
    // In the foreground, kubectl returns only after the garbage collector has seen the Deployment's dependents.
    const flags = [`--namespace=${NAMESPACE}`, '--cascade=foreground']
    await cluster.kubectl(['delete', 'deployment', 'tributary-operator', ...flags])
    await install()
    return readKeys(cluster)
  })

  const log = new FailureLog()
  const reinstall = async (): Promise<string | undefined> => {
    await uninstallTributary(cluster)
    await install()
    await finish(cluster, ref)
    await waitForServed(cluster, ref, 2)
    return (await waitForRollout(cluster, ref, TIMEOUT_MS, 'v2')).status?.updated
  }
  const { result: updated, requests } = await withRequestLoad(cluster, [ref], reinstall, log)
  return {
    keys: [first, upgrade.result, await readKeys(cluster)],
    duringUpgrade: upgrade.requests,
    duringReinstall: requests,
    failures: [...log.failures],
    updated,
  }
}

/** Ends the campaign after a round that starts under the new installation. */
async function finish(cluster: Cluster, ref: Ref): Promise<void> {
  const rounds = ((await getRound(cluster, ref))?.status?.round ?? 0) + 2
  const flags = [
    `--namespace=${ref.namespace}`,
    '--type=merge',
    `--patch=${JSON.stringify({ spec: { rounds } })}`,
  ]
  await cluster.kubectl(['patch', 'federatedround', ref.name, ...flags])
  await waitForCompletion(cluster, ref, TIMEOUT_MS)
}

async function readKeys(cluster: Cluster): Promise<ReinstallResult['keys'][number]> {
  const scope = `--namespace=${NAMESPACE}`
  const secrets = await listObjects<{ metadata: { uid: string } }>(
    cluster,
    'secrets',
    scope,
    '--field-selector=type=Opaque',
  )
  const trust = await cluster.kubectl([
    'get',
    'configmap',
    'tributary-trust',
    scope,
    '--output=jsonpath={.data}',
  ])
  return { secrets: secrets.map(({ metadata }) => metadata.uid), trust }
}
