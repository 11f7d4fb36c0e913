// The commands of the cloud image. Each imports its own modules, so neither keeps the other's code in memory.
import { Command } from 'commander'
import { pino } from 'pino'
import { collectDefaultMetrics, Registry } from 'prom-client'
import type { Clock } from '#util/clock.ts'
import { LOG_FORMAT } from '#util/log.ts'

export interface Dependencies {
  /** The entry file of the hub's threads and child processes. */
  readonly entry: URL
  readonly environment: Readonly<Record<string, string | undefined>>
  readonly clock: Clock
  /** Uniform in [0, 1). */
  readonly random: () => number
}

/** Timeout for the API requests of `helm test`. It is short, so that the test ends within two minutes if they hang. */
const HELM_TEST_REQUEST_MS = 15_000

export function createProgram(dependencies: Dependencies): Command {
  const program = new Command('tributary').description(
    'The cloud side of Tributary: federated learning as a Kubernetes resource',
  )
  program
    .command('operator')
    .description('reconcile FederatedRounds, EdgeModels and DeviceProfiles')
    .action(async () => await runOperator(dependencies))
  program
    .command('hub')
    .description('store round data, merge updates, and publish and serve model versions')
    .action(async () => await runHub(dependencies))
  program
    .command('helm-test')
    .description('follow the campaign that `helm test` has created, and exit with status 1 if it fails')
    .action(async () => await testInstallation(dependencies))
  return program
}

async function runOperator({ environment, clock, random }: Dependencies): Promise<void> {
  const { parseOperatorEnvironment } = await import('./settings.ts')
  const { startOperator } = await import('./start.ts')
  const settings = parseOperatorEnvironment(environment)
  const { log, registry } = createMonitoring(settings.TRIBUTARY_LOG_LEVEL)
  const operator = await startOperator(settings, { clock, random, log, registry })
  stopOnSignal(() => operator.stop())
  const reason = await operator.lost
  log.error({ reason }, 'leadership lost')
  process.exit(1)
}

async function runHub({ entry, environment, clock, random }: Dependencies): Promise<void> {
  const { createFetch, createSend } = await import('#federation/storage/http/client.ts')
  const { withRetries } = await import('#federation/storage/http/retry.ts')
  const { parseHubEnvironment } = await import('#hub/settings.ts')
  const { startHub } = await import('#hub/start.ts')
  const settings = parseHubEnvironment(environment)
  const monitoring = createMonitoring(settings.TRIBUTARY_LOG_LEVEL)
  const outbound = {
    fetch: withRetries(createFetch(environment)),
    send: withRetries(createSend(environment)),
  }
  const hub = await startHub(settings, { clock, random, compilerEntry: entry, ...monitoring, ...outbound })
  stopOnSignal(() => hub.close())
}

async function testInstallation({ environment, clock }: Dependencies): Promise<void> {
  const { setTimeout: sleep } = await import('node:timers/promises')
  const { runHelmTest } = await import('./helm-test/run.ts')
  const { createKubeClient } = await import('./kube/client.ts')
  const { loadKubeConfig } = await import('./kube/kube-config.ts')
  const { createKubeMetrics } = await import('./kube/metrics.ts')
  const hasPassed = await runHelmTest({
    client: createKubeClient(loadKubeConfig(), {
      metrics: createKubeMetrics(new Registry()),
      timeoutMs: HELM_TEST_REQUEST_MS,
    }),
    namespace: environment['POD_NAMESPACE'] ?? '',
    node: environment['NODE_NAME'] ?? '',
    print: (line) => process.stdout.write(`${line}\n`),
    now: () => clock.monotonic(),
    sleep,
  })
  process.exit(hasPassed ? 0 : 1)
}

function createMonitoring(level: string) {
  const registry = new Registry()
  collectDefaultMetrics({ register: registry })
  return { log: pino({ ...LOG_FORMAT, level }), registry }
}

/** Shuts down gracefully on SIGTERM or SIGINT. Exits immediately on a second signal or after 20 s. */
function stopOnSignal(stop: () => Promise<void>): void {
  let stopping = false
  const handle = (): void => {
    if (stopping) process.exit(1)
    stopping = true
    setTimeout(() => process.exit(1), 20_000).unref()
    stop().then(
      () => process.exit(0),
      () => process.exit(1),
    )
  }
  process.on('SIGTERM', handle)
  process.on('SIGINT', handle)
}
