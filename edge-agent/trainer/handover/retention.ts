// Chooses the handed-over files that a version may still need. Pure.
import type { PersonalFile } from '#edge-agent/state-dir/personal-file.ts'

/** A node may be ahead of the round that is published last, for example with FedBuff. */
const NEWEST_FILES = 3
/** If every round is published, a staged rollout may reach the node many rounds later. */
const HISTORY = { files: 1000, bytes: 256 * 1024 * 1024 }

export interface Retention {
  readonly everyRound: boolean
  readonly bestRound: number | undefined
  readonly fileBytes: number
}

/** @param files newest first */
export function findObsoleteFiles(
  files: readonly PersonalFile[],
  { everyRound, bestRound = 0, fileBytes }: Retention,
): PersonalFile[] {
  const history = everyRound ? Math.min(HISTORY.files, Math.floor(HISTORY.bytes / fileBytes)) : 0
  const best = files.findIndex(({ round }) => round <= bestRound)
  // The best round's successor stays too: its name proves to the agent that no file in between is missing.
  const isNeeded = (index: number): boolean => best >= 0 && (index === best || index === best - 1)
  return files.filter((_, index) => index >= Math.max(NEWEST_FILES, history) && !isNeeded(index))
}
