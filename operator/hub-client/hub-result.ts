// Turns a failed hub call into a value, so that reconcilers can observe an unreachable hub.
import { getErrorMessage } from '#util/errors.ts'
import { HubError, OtherReleaseError } from './rpc.ts'

export type HubResult<T> = { kind: 'known'; state: T } | HubFailure

interface HubFailure {
  kind: 'unreachable'
  message: string
  isUntrusted?: true
  /** The hub works, but answers with a permanent error. See rejections.ts. */
  isRejection?: true
  /** The hub works, but runs another release than the operator. See rejections.ts. */
  isOutdated?: true
}

export const toRejection = (message: string): HubFailure => ({
  kind: 'unreachable',
  message,
  isRejection: true,
})

export async function tryHubCall<T>(call: () => Promise<T>): Promise<HubResult<T>> {
  try {
    return { kind: 'known', state: await call() }
  } catch (error) {
    if (error instanceof HubError && error.isPermanent) return toRejection(error.message)
    if (error instanceof OtherReleaseError)
      return { kind: 'unreachable', message: error.message, isOutdated: true }
    const isUntrusted = error instanceof HubError && error.isUntrusted
    return { kind: 'unreachable', message: getErrorMessage(error), ...(isUntrusted && { isUntrusted }) }
  }
}
