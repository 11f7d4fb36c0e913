// An upload awaiting acceptance: a plain or masked update, or a zone sum. They differ only in headers and validation.
import type { IncomingHttpHeaders } from 'node:http'
import { rm } from 'node:fs/promises'
import type { UpdateCheck, UpdateVerdict } from '#federation/aggregation/check-update.ts'
import type { Kernels } from '#kernels/kernels.ts'
import { getUpdateFormat } from '../campaign/codec.ts'
import type { StoredGroup } from '../store/groups.ts'
import { acceptUpdate } from './accept-update.ts'
import { acceptSum } from './accept-zone-sum.ts'
import { MAX_METRIC } from './bounds.ts'
import { acceptMasked, assertMaskedAcceptable } from './masked-upload.ts'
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
  /** Checks the values of the complete file at `path`. Returns undefined if the streaming check covers them. */
  checkFile(path: string, kernels: Kernels): Promise<UpdateVerdict | undefined>
  /** Accepts the upload once its bytes are durable. Throws if a different update was accepted in the meantime. */
  accept(acceptedMs: number, norm: number): Promise<void>
}

export function createCandidate(target: UploadTarget, headers: IncomingHttpHeaders): Candidate {
  if (target.group) return createMaskedCandidate(target, target.group, readTransferHeaders(headers))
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
    checkFile: async (path, kernels) => getUpdateFormat(campaign, round).checkFile(path, kernels),
    accept: async (acceptedMs, norm) => {
      // The norm of integers is not measured, because a node with more rows has larger ones.
      const measured = round.attempt.sumLength === undefined && { norm }
      const update = { participant, digest, size, ...toUpdateStats(announced), ...measured, acceptedMs }
      if (!(await acceptUpdate(campaign, round, update)))
        await checkAlreadyAccepted(target, digest, acceptedMs)
    },
  }
}

function createMaskedCandidate(
  target: UploadTarget,
  group: StoredGroup,
  announced: TransferHeaders,
): Candidate {
  return {
    announced,
    assertAcceptable: () => assertMaskedAcceptable(target, group, announced),
    // Any bytes are a valid masked update. Only the group's sum can be checked.
    checkFile: async () => Promise.resolve(undefined),
    accept: async (acceptedMs) => acceptMasked(target, group, announced, acceptedMs),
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
    // A sum is never encoded, so its values were already checked during the upload.
    checkFile: async () => Promise.resolve(undefined),
    accept: async (acceptedMs, norm) => {
      const members = [...offered.members]
      return acceptSum(target.campaign, target.round, {
        ...offered,
        members,
        digest,
        size,
        ...(target.round.attempt.clippingNorm !== undefined && { norm }),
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
  { path, check }: { readonly path: string; readonly check: Pick<UpdateCheck, 'verdict'> },
  { kernels, nowMs }: { readonly kernels: Kernels; readonly nowMs: () => number },
): Promise<void> {
  const { digest, length: size } = candidate.announced
  const streamed = check.verdict({ size, digest })
  const verdict = streamed.ok ? ((await candidate.checkFile(path, kernels)) ?? streamed) : streamed
  if (!verdict.ok) {
    await rm(path, { force: true })
    throw updateRejectedError(verdict.detail)
  }
  // A decoded value can overflow, and JSON cannot store the resulting norm.
  const { squaredNorm } = verdict
  await candidate.accept(nowMs(), Number.isFinite(squaredNorm) ? Math.sqrt(squaredNorm) : MAX_METRIC)
}
