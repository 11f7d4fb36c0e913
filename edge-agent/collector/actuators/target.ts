// The destination of an actuator's commands, over a connection that may drop and reconnect.
import type { Problem } from '../problems.ts'

export interface Target {
  /** Identifies the current connection: a new object after each reconnect, undefined while disconnected. */
  readonly connection: object | undefined
  /** Why the target is unavailable. */
  readonly problem: Problem | undefined
  /**
   * Resolves when the peer has acknowledged the payload.
   * @param expirySeconds how long a broker may queue the payload for an offline device
   */
  readonly send: (device: string, payload: string, expirySeconds?: number) => Promise<void>
  /** Returns why the payload can never be sent, if the target can tell. */
  readonly checkPayload?: (payload: string) => Problem | undefined
}
