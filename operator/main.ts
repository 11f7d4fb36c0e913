// Entry point of the cloud image (`operator` and `hub`). Injects the environment, clock and randomness.
// Each command imports its own modules, because every compiler job of the hub also starts from this file.
import { Command } from 'commander'
import { pino } from 'pino'
import { collectDefaultMetrics, Registry } from 'prom-client'
import { runOwnRole } from '#lib/process/role.ts'
import { LOG_FORMAT } from '#lib/log.ts'
import { createClock } from '#lib/clock.ts'
import { HUB_ROLES } from '#hub/roles.ts'

const program = new Command('tributary').description(
  'The cloud side of Tributary: federated learning as a Kubernetes resource',
)

program
  .command('operator')
  .description('reconcile FederatedRounds, EdgeModels and DeviceProfiles')
  .action(async () => {
    const { parseOperatorEnvironment } = await import('./settings.ts')
    const { startOperator } = await import('./start.ts')
    const environment = parseOperatorEnvironment(process.env)
    const dependencies = createDependencies(environment.TRIBUTARY_LOG_LEVEL)
    const operator = await startOperator(environment, dependencies)
    stopOnSignal(() => operator.stop())
    const reason = await operator.lost
    dependencies.log.error({ reason }, 'leadership lost')
    process.exit(1)
  })

program
  .command('hub')
  .description('store round data, merge updates, and publish and serve model versions')
  .action(async () => {
    const { createFetch, createSend } = await import('#federation/storage/http/client.ts')
    const { parseHubEnvironment } = await import('#hub/settings.ts')
    const { startHub } = await import('#hub/start.ts')
    const environment = parseHubEnvironment(process.env)
    const dependencies = createDependencies(environment.TRIBUTARY_LOG_LEVEL)
    const compilerEntry = new URL(import.meta.url)
    const outbound = { fetch: createFetch(process.env), send: createSend(process.env) }
    const hub = await startHub(environment, { ...dependencies, compilerEntry, ...outbound })
    stopOnSignal(() => hub.close())
  })

function createDependencies(level: string) {
  const registry = new Registry()
  collectDefaultMetrics({ register: registry })
  const clock = createClock({ now: () => Date.now(), monotonic: () => performance.now() })
  return { clock, random: Math.random, log: pino({ ...LOG_FORMAT, level }), registry }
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

await runOwnRole(HUB_ROLES, async () => program.parseAsync())
