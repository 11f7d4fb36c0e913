// Runs a Python trainer in real containers, kills some of them, and lets the trainer try to leak data.
// The assertions are in ../scenarios.slow.e2e.test.ts.
import { createHash } from 'node:crypto'
import type { FederatedRoundStatus } from '#crds/federated-round/federated-round.ts'
import type { Cluster } from '#e2e/cluster/cluster.ts'
import { waitFor } from '#e2e/cluster/wait.ts'
import { trainerReference } from '#e2e/images/trainer/image.ts'
import { getRound, type Ref, waitForRollout, waitForRound } from '../campaign-status.ts'
import { edgeNodes } from '../install.ts'
import { DATA_FILE, readVersionOnNode, startTrainerCampaign } from './campaign.ts'
import { createTemporaryFile, findContainer, killAfterLog, waitForLog } from './containers.ts'
import { auditLedger } from './ledger.ts'

const MINUTE = 60_000
const ROUNDS = 3
const FAULTY = { node: 'edge-b2', round: 2 }
const WAITING_NODE = 'edge-a2'

/** What the faulty trainer writes to its termination message and sends as its error. */
export const SECRET = `private-to-${FAULTY.node}`

export interface TrainerResult {
  readonly status: FederatedRoundStatus | undefined
  /** What a trainer reports about its container. */
  readonly sandbox: unknown
  readonly publishedDigest: string | undefined
  /** Of the file on each node. */
  readonly digests: string[]
  readonly ledgerErrors: string[]
  /** As the kubelet reports them. */
  readonly terminationMessages: string
  /** Every status of the campaign that was seen, and all events. */
  readonly reported: string
  readonly forbidden: { readonly status: FederatedRoundStatus | undefined; readonly pods: string[] }
}

export async function trainInContainers(cluster: Cluster, ref: Ref): Promise<TrainerResult> {
  const nodes = edgeNodes(cluster)
  const forbidden = { ...ref, name: 'forbidden' }
  await cluster.execOnNode('edge-a1', ['touch', `${DATA_FILE}.private`])
  await startTrainerCampaign(cluster, forbidden, {
    spec: { rounds: 1 },
    container: { image: trainerReference('other') },
  })
  await startTrainerCampaign(cluster, ref, {
    spec: { rounds: ROUNDS, completion: { minUpdates: 3, deadlineSeconds: 300 } },
    config: {
      pauseSeconds: '2',
      fault: 'leak',
      faultyNode: FAULTY.node,
      faultyRound: String(FAULTY.round),
      waitingNode: WAITING_NODE,
    },
  })
  const seen = new Set<string>()
  const kill = { ...ref, after: `round ${FAULTY.round} train begins`, lines: 'all', delayMs: 0 } as const
  const [{ status }, sandbox, terminationMessages] = await Promise.all([
    waitForRound(cluster, ref, {
      what: 'Completed',
      timeoutMs: 10 * MINUTE,
      intervalMs: 1000,
      onLook: (each) => seen.add(JSON.stringify(each)),
      when: ({ phase }) => phase === 'Completed',
    }),
    readSandbox(cluster, ref),
    waitForTerminationMessage(cluster, ref),
    killAfterLog(cluster, { ...kill, node: 'edge-a1', container: 'trainer' }),
    killAfterLog(cluster, { ...kill, node: 'edge-b1', container: 'train' }),
    proceedAfter('TrainerExited', { cluster, ref, seen, node: FAULTY.node }),
    proceedAfter('TrainerFailed', { cluster, ref, seen, node: WAITING_NODE }),
  ])
  const model = await waitForRollout(cluster, ref, 3 * MINUTE, 'v2')
  const files = await Promise.all(nodes.map((node) => readVersionOnNode(cluster, node, ref)))
  const events = await cluster.kubectl(['get', 'events', `--namespace=${ref.namespace}`, '--output=json'])
  return {
    status,
    sandbox,
    terminationMessages,
    publishedDigest: model.status?.versions?.[0]?.digest,
    digests: files.map((file) => `sha256:${createHash('sha256').update(file).digest('hex')}`),
    ledgerErrors: files.flatMap((file) => auditLedger(file, { nodes, rounds: ROUNDS, absent: FAULTY })),
    reported: [...seen, events].join('\n'),
    forbidden: {
      status: (await getRound(cluster, forbidden))?.status,
      pods: (await listCreatedPods(cluster, ref.namespace)).filter((pod) => !pod.startsWith(ref.name)),
    },
  }
}

/**
 * A status lists an exit only until the restart, and a failure only during its round. So the trainer on `node`
 * prolongs that state until this has seen it.
 */
async function proceedAfter(
  reason: string,
  { cluster, ref, seen, node }: { cluster: Cluster; ref: Ref; seen: ReadonlySet<string>; node: string },
): Promise<void> {
  const trainer = await findContainer(cluster, 'trainer', { ...ref, node })
  const hasReason = (status: string): boolean =>
    (JSON.parse(status) as FederatedRoundStatus).participants?.some(
      (each) => each.node === FAULTY.node && each.reason === reason,
    ) === true
  await waitFor({ what: `${reason} in the status`, timeoutMs: 10 * MINUTE, intervalMs: 200 }, () =>
    Promise.resolve([...seen].find(hasReason)),
  )
  await createTemporaryFile(cluster, trainer, 'proceed')
}

async function readSandbox(cluster: Cluster, { namespace }: Ref): Promise<unknown> {
  const trainer = await findContainer(cluster, 'trainer', { namespace, node: 'edge-a1' })
  return JSON.parse(await waitForLog(cluster, trainer, '[{]"root".*', 'all'))
}

async function waitForTerminationMessage(cluster: Cluster, { namespace }: Ref): Promise<string> {
  const query = ['get', 'pods', `--namespace=${namespace}`, '--output=jsonpath={..terminated.message}']
  return await waitFor(
    { what: 'a termination message', timeoutMs: 10 * MINUTE, intervalMs: 2000 },
    async () => {
      const messages = await cluster.kubectl(query)
      return messages === '' ? undefined : messages
    },
  )
}

/** Reads the audit log, which also has pods that existed only briefly. Throws if it has none. */
async function listCreatedPods(cluster: Cluster, namespace: string): Promise<string[]> {
  const names = (await cluster.readAuditLog())
    .split('\n')
    .filter((line) => line.includes(`"/api/v1/namespaces/${namespace}/pods/`))
    .map((line) => (JSON.parse(line) as { objectRef: { name: string } }).objectRef.name)
  if (names.length === 0) throw new Error(`the audit log has no pod of namespace ${namespace}`)
  return [...new Set(names)]
}
