// Submits a finished update to the hub, which validates it as if it had been uploaded over the network.
import { readFile, rename, rm } from 'node:fs/promises'
import type { Kernels } from '#kernels/kernels.ts'
import type { Clock } from '#federation/coordinator/clock.ts'
import { noteDropped } from '#federation/coordinator/updates/acceptance.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { bytesIn } from '#federation/coordinator/campaign/update-files.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { makeDirectory } from '#federation/coordinator/store/files.ts'
import { acceptSpooled, updateOf } from '#federation/coordinator/updates/candidate.ts'
import { newCheck } from '#federation/coordinator/updates/upload-checks.ts'
import { TrainingFailure } from '#edge-agent/train/failures.ts'
import type { TrainAnswer } from '#edge-agent/train/jobs.ts'

export interface Brought extends TrainAnswer {
  readonly node: string
  readonly round: number
  /** Digest of the parameters that training started from. */
  readonly parameters: string
  /** Path of the update file, which is removed on submission. */
  readonly path: string
}

export interface Destination {
  readonly campaign: Campaign | undefined
  readonly kernels: Kernels
  readonly clock: Clock
}

/** Returns false if the update arrived too late to count. Throws a TrainingFailure if the hub rejects it. */
export async function bring(
  { campaign, kernels, clock }: Destination,
  { node, path, ...update }: Brought,
): Promise<boolean> {
  const round = campaign?.rounds.get(update.round)
  if (!campaign || !round) return false
  const { size: length, state: _kept, ...facts } = update
  const directory = round.uploadDirectory(node)
  const target = { campaign, round, participant: node, directory }
  const candidate = updateOf(target, { offset: 0, length, ...facts })
  try {
    candidate.refuseUnfit()
    await makeDirectory(directory)
    const spooled = { path: bytesIn(directory, update.digest), check: newCheck(campaign.codec.type, kernels) }
    await rename(path, spooled.path)
    spooled.check.push(await readFile(spooled.path))
    await acceptSpooled(candidate, spooled, { kernels, nowMs: () => clock.now() })
    return true
  } catch (error) {
    if (!(error instanceof RequestError)) throw error
    if (error.kind !== 'gone') throw new TrainingFailure('UpdateRefused', `${error.reason}: ${error.message}`)
    await noteDropped(campaign, round, node)
    return false
  } finally {
    await rm(path, { force: true })
  }
}
