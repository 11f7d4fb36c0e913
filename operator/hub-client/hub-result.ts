// Turns a failed hub call into a value, so that reconcilers can observe an unreachable hub.
import { getErrorMessage } from '#util/errors.ts'
import { HubError } from './rpc.ts'

export type HubResult<T> =
  | { kind: 'known'; state: T }
  | { kind: 'unreachable'; message: string; isUntrusted?: true }

export async function tryHubCall<T>(call: () => Promise<T>): Promise<HubResult<T>> {
  try {
    return { kind: 'known', state: await call() }
  } catch (error) {
    const isUntrusted = error instanceof HubError && error.isUntrusted
    return { kind: 'unreachable', message: getErrorMessage(error), ...(isUntrusted && { isUntrusted }) }
  }
}
