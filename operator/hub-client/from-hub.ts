// Turns a failed hub call into a value, so that reconcilers can observe an unreachable hub.
import { messageOf } from '#operator/kube/errors.ts'

/** The hub's response, or the error message if the call failed. */
export type FromHub<T> = { kind: 'known'; state: T } | { kind: 'unreachable'; message: string }

export async function ask<T>(question: () => Promise<T>): Promise<FromHub<T>> {
  try {
    return { kind: 'known', state: await question() }
  } catch (error) {
    return { kind: 'unreachable', message: messageOf(error) }
  }
}
