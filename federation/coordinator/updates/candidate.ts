// An upload awaiting acceptance: a node's update or a zone sum. The two differ only in headers and validation.
import type { IncomingHttpHeaders } from 'node:http'
import { rm } from 'node:fs/promises'
import type { UpdateCheck } from '#federation/aggregation/check-update.ts'
import type { Kernels } from '#kernels/kernels.ts'
import { acceptUpdate } from './accept-update.ts'
import { acceptSum } from './accept-zone-sum.ts'
import {
  checkAlreadyAccepted,
  toUpdateStats,
  updateRejectedError,
  assertUpdateAcceptable,
  assertSumAcceptable,
} from './validate-upload.ts'
import {
  readUpdateHeaders,
  readTransferHeaders,
  type UpdateHeaders,
  type TransferHeaders,
} from './upload-headers.ts'
import type { OfferedSum, UploadTarget } from './upload-target.ts'

export interface Candidate {
  readonly announced: TransferHeaders
  /** Runs the checks that need no body, and throws on failure. */
  assertAcceptable(): void
  /** Returns an error message if the complete file at `path` cannot be merged. */
  validateFile(path: string, kernels: Kernels): Promise<string | undefined>
  /** Accepts the upload once its bytes are durable. Throws if a different update was accepted in the meantime. */
  accept(acceptedMs: number): Promise<void>
}

export function createCandidate(target: UploadTarget, headers: IncomingHttpHeaders): Candidate {
  return target.offered
    ? createSumCandidate(target, target.offered, headers)
    : createUpdateCandidate(target, readUpdateHeaders(headers))
}

export function createUpdateCandidate(target: UploadTarget, announced: UpdateHeaders): Candidate {
  const { campaign, round, participant } = target
  const { digest, length: size } = announced
  return {
    announced,
    assertAcceptable: () => assertUpdateAcceptable(target, announced),
    validateFile: async (path, kernels) => campaign.codec.validateFile(path, kernels),
    accept: async (acceptedMs) => {
      const update = { participant, digest, size, ...toUpdateStats(announced), acceptedMs }
      if (!(await acceptUpdate(campaign, round, update)))
        await checkAlreadyAccepted(target, digest, acceptedMs)
    },
  }
}

function createSumCandidate(
  target: UploadTarget,
  offered: OfferedSum,
  headers: IncomingHttpHeaders,
): Candidate {
  const announced = readTransferHeaders(headers)
  const { digest, length: size } = announced
  return {
    announced,
    assertAcceptable: () => assertSumAcceptable(target, offered, announced),
    // A sum is float32, so its values were already checked during the upload.
    validateFile: async () => Promise.resolve(undefined),
    accept: async (acceptedMs) => {
      const members = [...offered.members]
      return acceptSum(target.campaign, target.round, {
        ...offered,
        members,
        digest,
        size,
        acceptedMs,
      })
    },
  }
}

/** A spooled file and the streaming check that has processed its bytes. */
export interface Spooled {
  readonly path: string
  readonly check: UpdateCheck
}

/** Validates a completely spooled update and accepts it. */
export async function acceptSpooled(
  candidate: Candidate,
  { path, check }: Spooled,
  { kernels, nowMs }: { readonly kernels: Kernels; readonly nowMs: () => number },
): Promise<void> {
  const { digest, length: size } = candidate.announced
  const verdict = check.verdict({ size, digest })
  const problem = verdict.ok ? await candidate.validateFile(path, kernels) : verdict.detail
  if (problem !== undefined) {
    await rm(path, { force: true })
    throw updateRejectedError(problem)
  }
  await candidate.accept(nowMs())
}
