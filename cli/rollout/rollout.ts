// Watches and controls an EdgeModel rollout. The commands write only by patching spec.rollout.
import { setTimeout as sleep } from 'node:timers/promises'
import { Registry } from 'prom-client'
import { planChange, type Action, type ActionFlags } from '#crds/edge-model/rollout-change.ts'
import { retryIf } from '#util/retry.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { isConflict } from '#operator/kube/errors.ts'
import { createKubeMetrics } from '#operator/kube/metrics.ts'
import { edgeModels, type EdgeModelResource } from '#operator/runtime/custom-resources.ts'
import { type ConnectionFlags, loadConnection, USER_AGENT } from '../cluster/connection.ts'
import { describeRollout } from './status.ts'

export interface ChangeFlags extends ConnectionFlags, ActionFlags {}

export interface StatusFlags extends ConnectionFlags {
  watch: boolean
  /** In seconds; 0 disables the timeout. */
  timeout: number
}

const POLL_MS = 1_000
const MAX_ATTEMPTS = 5

function connect(name: string, flags: ConnectionFlags) {
  const { config, namespace } = loadConnection(flags)
  const metrics = createKubeMetrics(new Registry())
  const client = createKubeClient(config, { metrics, userAgent: USER_AGENT })
  const ref = { namespace, name }
  const read = async (): Promise<EdgeModelResource> => {
    const model = await client.get(edgeModels, ref)
    if (!model) throw new Error(`EdgeModel ${name} not found in namespace ${ref.namespace}`)
    return model
  }
  return { client, ref, read, [Symbol.dispose]: () => client.close() }
}

export async function changeRollout(action: Action, name: string, flags: ChangeFlags): Promise<void> {
  using connection = connect(name, flags)
  const { client, ref, read } = connection
  let intended: string | undefined
  await retryIf(isConflict, MAX_ATTEMPTS, async () => {
    const model = await read()
    const { patch, summary } = planChange(action, model, flags)
    // When retrying after a conflict, do not act on a version or rollout step that the user has not seen.
    if ((intended ??= summary) !== summary)
      throw new Error('the rollout changed while the command was running; check its status')
    const body = { metadata: { resourceVersion: model.metadata.resourceVersion }, spec: { rollout: patch } }
    await client.mergePatch(edgeModels, ref, body)
    process.stdout.write(`EdgeModel ${name}: ${summary}\n`)
  })
}

export async function showStatus(name: string, flags: StatusFlags): Promise<void> {
  using connection = connect(name, flags)
  const deadlineMs = flags.timeout > 0 ? performance.now() + flags.timeout * 1000 : Infinity
  for (let printed = ''; ;) {
    const { text, outcome } = describeRollout(await connection.read())
    if (text !== printed) process.stdout.write(`${text}\n`)
    printed = text
    if (outcome === 'failed') throw new Error(`the rollout of ${name} did not succeed`)
    if (outcome === 'succeeded' || !flags.watch) return
    if (performance.now() >= deadlineMs)
      throw new Error(`timed out after ${flags.timeout} s waiting for the rollout of ${name}`)
    await sleep(POLL_MS)
  }
}
