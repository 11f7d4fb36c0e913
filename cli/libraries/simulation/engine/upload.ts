// Submits a finished update to the hub. The hub validates the update like a real upload, except for its digest: no
// transfer could have changed the bytes since the device hashed them.
import type { Kernels } from '#kernels/kernels.ts'
import type { Clock } from '#util/clock.ts'
import { toVerdict } from '#federation/aggregation/check-update.ts'
import { recordLateUpdates } from '#federation/coordinator/updates/accept-update.ts'
import type { Campaign } from '#federation/coordinator/campaign/campaign.ts'
import { getUpdateFormat } from '#federation/coordinator/campaign/codec.ts'
import { updateFilePath } from '#federation/coordinator/campaign/update-files.ts'
import { RequestError } from '#federation/coordinator/errors.ts'
import { readFile, rename, rm } from '#util/files/calls.ts'
import { makeDirectory } from '#util/files/records.ts'
import { acceptSpooled, createUpdateCandidate } from '#federation/coordinator/updates/candidate.ts'
import { recordIfRejected } from '#federation/coordinator/updates/record-rejection.ts'
import { createValueScan } from '#federation/coordinator/updates/check-cache.ts'
import { acceptMasked, assertMaskedAcceptable } from '#federation/coordinator/updates/masked-upload.ts'
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import type { MaskedUpload } from '#edge-agent/trainer/masking/steps.ts'
import type { TrainJobResult } from '#edge-agent/trainer/jobs.ts'

export interface Upload extends TrainJobResult {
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

/** Returns false if the update is too late to be aggregated. Throws a TrainingFailure if the hub rejects it. */
export async function submitUpdate(
  { campaign, kernels, clock }: Destination,
  { node, path, ...update }: Upload,
): Promise<boolean> {
  const round = campaign?.rounds.get(update.round)
  if (!campaign || !round) return false
  const { size: length, state: _kept, ...facts } = update
  const directory = round.uploadDirectory(node)
  const target = { campaign, round, participant: node, directory }
  const candidate = createUpdateCandidate(target, { offset: 0, length, ...facts })
  try {
    candidate.assertAcceptable()
    await makeDirectory(directory)
    const scan = createValueScan(getUpdateFormat(campaign, round).type, kernels)
    const spooled = {
      path: updateFilePath(directory, update.digest),
      check: { verdict: () => toVerdict(scan) },
    }
    await rename(path, spooled.path)
    scan.push(await readFile(spooled.path))
    await acceptSpooled(candidate, spooled, { kernels, nowMs: () => clock.now() })
    return true
  } catch (error) {
    if (!(error instanceof RequestError)) throw error
    await recordIfRejected(target, update.digest, error)
    if (error.kind !== 'gone') throw new TrainingFailure('UpdateRefused', `${error.reason}: ${error.message}`)
    await recordLateUpdates(campaign, round, node)
    return false
  } finally {
    await rm(path, { force: true })
  }
}

/** The hub drops the bytes if the group has gone on without them, and then gives the device its next task. */
export async function submitMaskedUpdate(
  { campaign, clock }: Destination,
  participant: string,
  { update, path, digest, size: length, group: id }: MaskedUpload,
): Promise<void> {
  const round = campaign?.rounds.get(update.round)
  const group = round?.groups.get(id)
  if (!campaign || !round || !group) return
  const target = { campaign, round, participant, directory: group.memberDirectory(participant), group }
  const announced = { offset: 0, length, digest, parameters: update.parameters }
  try {
    assertMaskedAcceptable(target, group, announced)
    await makeDirectory(target.directory)
    // Moving the file is safe, because the device writes it anew if it has to upload again.
    await rename(path, updateFilePath(target.directory, digest))
    await acceptMasked(target, group, announced, clock.now())
  } catch (error) {
    if (!(error instanceof RequestError && error.kind === 'gone')) throw error
  }
}
