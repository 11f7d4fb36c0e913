// Where a node or site records the samples that a model was trained on. See data-readers/history.ts.
import { hash } from 'node:crypto'

/** Below the directory of the campaigns. The leading dot keeps older releases from removing it. */
export const HISTORIES_DIR = '.history'

/** A hash, so that no name from the center becomes a path at a site. */
export function getHistoryName(modelUid: string, dataset: string): string {
  return hash('sha256', JSON.stringify([modelUid, dataset]))
}
