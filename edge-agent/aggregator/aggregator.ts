// Entry point of the edge controller. It collects its zone's updates and sends the hub one sum per round, reusing the
// hub's coordinator code. It serves the zone's nodes from its own disk, even while the hub is unreachable.
import { join } from 'node:path'

import { Registry, collectDefaultMetrics } from 'prom-client'

import { CONTROLLER_FLAGS } from '#federation/wire/released-flags.ts'
import { NEWEST_REVISION } from '#federation/revision.ts'
import { CrashJournal } from '#util/process/crash-journal.ts'
import { type HealthServer, startHealthServer } from '#federation/coordinator/server/health.ts'
import type { MuxServer } from '#federation/coordinator/server/server.ts'
import { makeDirectory, removeTemporaryFiles } from '#util/files/records.ts'
import { checkVolumeFormat } from '#federation/coordinator/store/format.ts'
import { formatHubAddress } from '#federation/wire/endpoint.ts'

import { waitForDeletion } from '../state-dir/deleted-dir.ts'
import { createCrashGuard } from './crash-guard.ts'
import { Controller, type ControllerParts } from './controller.ts'
import { readLastPort, saveLastPort } from './last-port.ts'
import type { AggregateOptions } from './options.ts'
import { getCertificateDir, loadOrCreateCertificate } from './certificate.ts'
import { PlanStore } from './plan-store.ts'

/**
 * Resolves with an exit reason when the campaign ends, another controller takes over, or the directory is deleted. The
 * last case needs a new epoch instead of a restart, because only then do nodes resend the lost updates. Rejects on abort.
 */
export async function runAggregation(options: AggregateOptions): Promise<string> {
  const { stateFolder, log, clock, signal } = options
  await makeDirectory(stateFolder)
  await removeTemporaryFiles(stateFolder)
  await checkVolumeFormat(stateFolder)
  const { certificate, key } = await loadOrCreateCertificate(stateFolder, clock.now())
  const planStore = await PlanStore.open(stateFolder)
  const journal = await CrashJournal.open(join(stateFolder, 'journal'), () => clock.now())
  const shutdown = new AbortController()
  const registry = new Registry()
  collectDefaultMetrics({ register: registry })
  const done = Promise.withResolvers<string>()
  const stopSignal = AbortSignal.any([signal, shutdown.signal])
  const parts: ControllerParts = {
    ...options,
    planStore,
    registry,
    crashGuard: createCrashGuard(journal, options),
    signal: stopSignal,
    onFenced: done.resolve,
    onFinished: done.resolve,
  }
  const controller = await Controller.open(parts, { certificate, key })
  let server: MuxServer | undefined
  let health: HealthServer | undefined
  try {
    server = await listen(controller, options)
    if (options.healthPort !== undefined) {
      const ready = { plan: () => (controller.hasPlan ? undefined : 'the hub has not sent a plan yet') }
      health = await startHealthServer({ port: options.healthPort, host: '127.0.0.1', registry, ready })
    }
    const address = formatHubAddress({ host: options.nodeAddress, port: server.port })
    log.info({ address, tier: options.zone }, 'edge controller is serving')
    const { campaign, zone: tier, softwareVersion } = options
    const following = controller.follow({
      campaign,
      tier,
      softwareVersion,
      address,
      certificate,
      ...CONTROLLER_FLAGS,
      revision: NEWEST_REVISION,
    })
    const deletion = waitForDeletion([getCertificateDir(stateFolder)], stopSignal)
    return await Promise.race([done.promise, following, deletion])
  } finally {
    await journal.close()
    shutdown.abort(new Error('the edge controller is stopping'))
    await controller.stop()
    await server?.close()
    await health?.close()
  }
}

async function listen(
  controller: Controller,
  { port, stateFolder, log }: AggregateOptions,
): Promise<MuxServer> {
  const previousPort = port === 0 ? await readLastPort(stateFolder) : undefined
  const server = await controller.listen(previousPort ?? port).catch(async (error: unknown) => {
    if (previousPort === undefined) throw error
    log.warn({ port: previousPort, error: String(error) }, 'previous port is in use; choosing another')
    return await controller.listen(0)
  })
  await saveLastPort(stateFolder, server.port)
  return server
}
