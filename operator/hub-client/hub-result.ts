// Turns a failed hub call into a value, so that reconcilers can observe an unreachable hub.
import { getErrorMessage } from '#lib/errors.ts'

export type HubResult<T> = { kind: 'known'; state: T } | { kind: 'unreachable'; message: string }

export async function tryHubCall<T>(call: () => Promise<T>): Promise<HubResult<T>> {
  try {
    return { kind: 'known', state: await call() }
  } catch (error) {
    return { kind: 'unreachable', message: getErrorMessage(error) }
  }
}
