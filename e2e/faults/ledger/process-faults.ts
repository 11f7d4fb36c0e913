/*
 * Kills the hub at its first update and at the commit. Kills edge controllers at their first acknowledgment and while
 * they upload a sum. Also injects random kills and replaces controllers. A restart preserves the disk.
 */
import { existsSync } from 'node:fs'
import { rm } from 'node:fs/promises'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { CAMPAIGN } from '#federation/coordinator/testing/plans.ts'
import type { Rng } from './rng.ts'
import type { Ledger } from './ledger.ts'
import { controllerName, type ControllerInstance, type Topology } from './topology.ts'

export interface ProcessFaultSettings {
  readonly topology: Topology
  readonly round: number
  readonly ledger: Ledger
  readonly rng: Rng
  /** The hub and the controllers each get this many random kills. */
  readonly kills: number
  /** Sends the hub a plan with the current edge controllers. */
  readonly plan: () => Promise<void>
  readonly counts: KillCounts
  /** Stops further faults when aborted. */
  readonly end: AbortSignal
}

export interface KillCounts {
  hubKills: number
  controllerKills: number
  replacements: number
}

const REPLACE_PROBABILITY = 0.5
/** What happens to a replaced controller, with relative odds. */
const LOSSES = {
  /** The old controller is killed and its disk is deleted. */
  gone: 1,
  /** The old controller keeps running unnoticed. */
  running: 1,
  /** The old controller is killed and later restarts with its disk intact. */
  returns: 1,
}

/** Resolves after the last fault, or soon after `end` is aborted. */
export async function injectProcessFaults(settings: ProcessFaultSettings): Promise<void> {
  await Promise.all([killHub(settings), killControllers(settings)])
}

async function killHub({
  topology,
  round,
  ledger,
  rng,
  kills,
  counts,
  end,
}: ProcessFaultSettings): Promise<void> {
  const own = rng.fork('hub')
  const folder = roundDir(topology.hub.directory, round)
  const reached = (): boolean => ledger.acknowledgedByHub || existsSync(join(folder, 'tiers'))
  const moments = [
    ...Array.from({ length: kills }, () => () => pause(own.between(20, 500), end)),
    () => waitUntil(reached, end),
    () => waitUntil(() => existsSync(join(folder, 'commit.json')), end),
  ]
  for (const moment of moments) {
    await moment()
    if (end.aborted) return
    await topology.hub.kill()
    counts.hubKills += 1
    await topology.hub.start()
  }
}

async function killControllers(settings: ProcessFaultSettings): Promise<void> {
  const { topology, round, ledger, rng, kills, counts, end } = settings
  if (topology.controllers.length === 0) return
  const own = rng.fork('controllers')
  const kill = async (instance: ControllerInstance | undefined): Promise<void> => {
    if (!instance || end.aborted) return
    await instance.edgeController.kill()
    counts.controllerKills += 1
    await instance.edgeController.start()
  }
  const randomController = (): ControllerInstance | undefined =>
    topology.controllers[own.integer(0, topology.controllers.length - 1)]
  const acknowledged = (): ControllerInstance | undefined =>
    topology.controllers.find((instance) => controllerName(instance) === ledger.firstAcknowledgedBy)
  const sending = (): ControllerInstance | undefined =>
    topology.controllers.find(({ folder }) =>
      existsSync(join(roundDir(folder, round), 'batches', '1', 'outgoing')),
    )
  for (let count = 0; count < kills; count++) {
    await pause(own.between(20, 800), end)
    await kill(randomController())
  }
  await waitUntil(() => ledger.firstAcknowledgedBy !== undefined, end)
  await kill(acknowledged())
  if (own.chance(REPLACE_PROBABILITY)) {
    await pause(own.between(0, 300), end)
    if (!end.aborted) await replace(settings, own)
  }
  await waitUntil(() => sending() !== undefined, end)
  await kill(sending())
}

async function replace({ topology, plan, counts }: ProcessFaultSettings, rng: Rng): Promise<void> {
  const { before, next } = await topology.replace(rng.integer(0, topology.controllers.length - 1))
  const loss = rng.pick(LOSSES)
  counts.replacements += 1
  if (loss !== 'running') await before.edgeController.kill()
  if (loss === 'gone') await rm(before.folder, { recursive: true, force: true })
  await Promise.all([plan(), next.edgeController.start()])
  if (loss === 'returns') await before.edgeController.start()
}

function roundDir(volume: string, round: number): string {
  return join(volume, 'campaigns', CAMPAIGN, 'rounds', String(round))
}

async function pause(milliseconds: number, end: AbortSignal): Promise<void> {
  await sleep(milliseconds, undefined, { signal: end }).catch(() => undefined)
}

async function waitUntil(happened: () => boolean, end: AbortSignal): Promise<void> {
  while (!happened() && !end.aborted) await pause(10, end)
}
