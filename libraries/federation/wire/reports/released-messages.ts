// Released pods and hubs send notes as plain text, and round logs store them so. The operator recognizes the notes below
// by these phrases, which are therefore part of the wire and must not be reworded. The rest of a note is free text.

export const UNEVEN_SPLIT = 'the held-out rows have classes that are much rarer in the training rows'
export const GROUPS_DIVIDED = 'rows of one group (groupBy) are both trained on and held out'
export const NO_BLOCKS = 'the newest samples are too few to divide into blocks'
export const NO_RECORD = 'the node has no record of the samples that earlier campaigns trained on'
/** The note has no round, so that the hub can count the nodes. */
export const LOCAL_STATE_LOST =
  'the local state of earlier rounds was missing or corrupt on the node, so training continued without it'
export const describeDroppedMetric = (name: string): string => `the trainer's metric ${name} is dropped:`
export const NO_STATISTICS = 'no node sent statistics'

export function findNote<T extends { message: string }>(
  notes: T[] | undefined,
  start: string,
): T | undefined {
  return notes?.find(({ message }) => message.startsWith(start))
}

export const explainsNoStatistics = (note: string): boolean => note.includes(NO_STATISTICS)

/** Returns the phrase of a note that makes a retraining report `OriginalSplitKept`. */
export function findSplitProblem(note: string): string | undefined {
  return [NO_BLOCKS, NO_RECORD].find((phrase) => note.startsWith(phrase))
}
