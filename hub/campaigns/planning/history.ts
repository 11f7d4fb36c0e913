// What a campaign has learned about each node, and how the end of an attempt changes that. Pure.
import * as z from 'zod'

const KEPT_TIMES = 3

export const NodeHistory = z.object({
  /** The last times from assignment to acceptance, oldest first. */
  seconds: z.array(z.number()),
  loss: z.number().optional(),
  samples: z.number(),
  askedRound: z.number(),
  updateRound: z.number(),
  cutOffSeconds: z.number(),
  /** An attempt ended without the node's update. It may still deliver, and its time then runs from `sinceMs`. */
  unfinished: z.object({ round: z.number(), sinceMs: z.number(), hasMissed: z.boolean() }).optional(),
})
export type NodeHistory = z.infer<typeof NodeHistory>

export const NO_HISTORY: NodeHistory = {
  seconds: [],
  samples: 0,
  askedRound: 0,
  updateRound: 0,
  cutOffSeconds: 0,
}

export interface Delivery {
  readonly trainedFrom: number
  readonly acceptedMs: number
  /** Since the last attempt opened. Undefined if it was not measured. */
  readonly seconds: number | undefined
  readonly loss: number | undefined
  readonly samples: number
}

/** An update is added once, however many attempts it outlasts. */
export function addDelivery(history: NodeHistory, update: Delivery): NodeHistory {
  const { trainedFrom, acceptedMs, loss, samples } = update
  if (trainedFrom <= history.updateRound) return history
  const { unfinished, ...rest } = history
  const updated = { ...rest, loss, samples, updateRound: trainedFrom }
  if (update.seconds === undefined) return updated
  const earlier = unfinished?.round === trainedFrom ? unfinished : undefined
  const seconds = Math.max(update.seconds, earlier ? (acceptedMs - earlier.sinceMs) / 1000 : 0)
  // The miss was a lower bound of this same time.
  const times = earlier?.hasMissed ? history.seconds.slice(0, -1) : history.seconds
  return { ...updated, seconds: addTime(times, seconds), cutOffSeconds: 0 }
}

/** A node that fails has nothing to offer until it delivers again. Its old loss would soon top all the others'. */
export function addFailure(history: NodeHistory): NodeHistory {
  return { ...history, loss: undefined, samples: 0, cutOffSeconds: 0 }
}

export interface Absence {
  readonly round: number
  readonly openedMs: number
  /** `interrupted`: the attempt ended early, and the node works on. */
  readonly kind: 'missed' | 'cutOff' | 'interrupted'
  /** The deadline that the node missed, or the time that it had. */
  readonly seconds: number
}

export function addAbsence(history: NodeHistory, { round, openedMs, kind, seconds }: Absence): NodeHistory {
  if (kind === 'cutOff') return { ...history, cutOffSeconds: Math.max(history.cutOffSeconds, seconds) }
  const earlier = history.unfinished?.round === round ? history.unfinished : undefined
  const unfinished = earlier ?? { round, sinceMs: openedMs, hasMissed: false }
  if (kind === 'interrupted') return { ...history, unfinished }
  const times = addTime(history.seconds, seconds)
  return { ...history, seconds: times, cutOffSeconds: 0, unfinished: { ...unfinished, hasMissed: true } }
}

function addTime(times: readonly number[], seconds: number): number[] {
  return [...times, seconds].slice(-KEPT_TIMES)
}
