// An upload awaiting acceptance: a node's update or a zone sum. Both are transferred the same way, but differ in their
// headers, their validation and the nodes they count for.
import type { IncomingHttpHeaders } from 'node:http'
import { rm } from 'node:fs/promises'
import type { UpdateCheck } from '#federation/aggregation/check-update.ts'
import type { Kernels } from '#kernels/kernels.ts'
import { acceptUpdate } from './acceptance.ts'
import { acceptSum } from './zone-sums.ts'
import { alreadyAccepted, factsOf, refused, refuseUnfit, refuseUnfitSum } from './upload-refusals.ts'
import { readAnnouncement, readTransfer, type Announcement, type Transfer } from './upload-headers.ts'
import type { Offered, Target } from './upload-target.ts'

export interface Candidate {
  readonly announced: Transfer
  /** Runs the checks that need no body, and throws on failure. */
  refuseUnfit(): void
  /** Returns an error message if the complete file at `path` cannot be merged. */
  problemWith(path: string, kernels: Kernels): Promise<string | undefined>
  /** Accepts the upload once its bytes are durable. Throws if a different update was accepted in the meantime. */
  accept(acceptedMs: number): Promise<void>
}

export function candidateOf(target: Target, headers: IncomingHttpHeaders): Candidate {
  return target.offered ? sumOf(target, target.offered, headers) : updateOf(target, readAnnouncement(headers))
}

/** A node's own update. */
export function updateOf(target: Target, announced: Announcement): Candidate {
  const { campaign, round, participant } = target
  const { digest, length: size } = announced
  return {
    announced,
    refuseUnfit: () => refuseUnfit(target, announced),
    problemWith: async (path, kernels) => campaign.codec.problemWith(path, kernels),
    accept: async (acceptedMs) => {
      const update = { participant, digest, size, ...factsOf(announced), acceptedMs }
      if (!(await acceptUpdate(campaign, round, update))) await alreadyAccepted(target, digest, acceptedMs)
    },
  }
}

function sumOf(target: Target, offered: Offered, headers: IncomingHttpHeaders): Candidate {
  const announced = readTransfer(headers)
  const { digest, length: size } = announced
  return {
    announced,
    refuseUnfit: () => refuseUnfitSum(target, offered, announced),
    // A sum is float32, so its values were already checked during the upload.
    problemWith: async () => Promise.resolve(undefined),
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
  const problem = verdict.ok ? await candidate.problemWith(path, kernels) : verdict.detail
  if (problem !== undefined) {
    await rm(path, { force: true })
    throw refused(problem)
  }
  await candidate.accept(nowMs())
}
