// Watches one campaign on a cluster and prints the same progress lines as `tributary run`.
import { pino } from 'pino'
import { Registry } from 'prom-client'
import type { KubeClient } from '#operator/kube/api.ts'
import { createKubeClient } from '#operator/kube/client.ts'
import { createClock } from '#util/clock.ts'
import { getErrorMessage } from '#util/errors.ts'
import { startInformer } from '#operator/kube/informer.ts'
import { createKubeMetrics } from '#operator/kube/metrics.ts'
import { events } from '#operator/kube/resources.ts'
import type { ObjectRef } from '#operator/kube/types.ts'
import { federatedRounds, type FederatedRoundResource } from '#operator/runtime/custom-resources.ts'
import { type ConnectionFlags, loadConnection, USER_AGENT } from '../cluster/connection.ts'
import { formatDataStatus } from '../output/data-status.ts'
import { formatFailure } from '../output/failure.ts'
import { ProgressPrinter } from '../output/progress.ts'
import { formatResults } from '../output/results.ts'
import type { Dependencies } from '../dependencies.ts'

const EXIT = { completed: 0, failed: 1, interrupted: 130 }

export async function watchAndExit(
  name: string,
  flags: ConnectionFlags,
  dependencies: Dependencies,
): Promise<never> {
  process.once('SIGINT', () => process.exit(EXIT.interrupted))
  try {
    const { config, namespace } = loadConnection(flags)
    const metrics = createKubeMetrics(new Registry())
    const client = createKubeClient(config, { metrics, userAgent: USER_AGENT })
    const ref = { namespace, name }
    const print = (line: string): void => void process.stdout.write(`${line}\n`)
    const round = await watchUntilFinished(client, ref, { print, dependencies })
    for (const line of [...formatDataStatus(round.status?.data), ...formatResults(round)]) print(line)
    if (round.status?.phase === 'Completed') process.exit(EXIT.completed)
    print(
      formatFailure(round, await client.listAll(events, { namespace: ref.namespace }), dependencies.now()),
    )
  } catch (error) {
    process.stderr.write(`tributary: ${getErrorMessage(error)}\n`)
  }
  process.exit(EXIT.failed)
}

async function watchUntilFinished(
  client: KubeClient,
  ref: ObjectRef,
  { print, dependencies }: { print: (line: string) => void; dependencies: Dependencies },
): Promise<FederatedRoundResource> {
  const first = await client.get(federatedRounds, ref)
  if (!first) throw new Error(`FederatedRound ${ref.name} not found in namespace ${ref.namespace ?? ''}`)
  const progress = new ProgressPrinter(print, [ref.name])
  const finished = Promise.withResolvers<FederatedRoundResource>()
  const informer = startInformer({
    client,
    type: federatedRounds,
    namespace: ref.namespace,
    fieldSelector: `metadata.name=${ref.name}`,
    clock: createClock({ now: dependencies.now, monotonic: () => performance.now() }),
    random: dependencies.random,
    log: pino({ level: 'warn' }, pino.destination(2)),
    metrics: createKubeMetrics(new Registry()),
  })
  const unsubscribe = informer.cache.subscribe(({ type, object }) => {
    if (type === 'deleted') finished.reject(new Error(`FederatedRound ${ref.name} was deleted`))
    else progress.show(object)
    if (isFinished(object)) finished.resolve(object)
  })
  try {
    return await finished.promise
  } finally {
    unsubscribe()
    await informer.stop()
  }
}

const isFinished = ({ status }: FederatedRoundResource): boolean =>
  status?.phase === 'Completed' || status?.phase === 'Failed'
