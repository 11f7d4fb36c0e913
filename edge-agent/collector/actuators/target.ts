// The destination of an actuator's commands, over a connection that may drop and reconnect.
import type { Problem } from '../problems.ts'

export interface Target {
  /** Identifies the current connection: a new object after each reconnect, undefined while disconnected. */
  readonly connection: object | undefined
  readonly problem: Problem | undefined
  /** Resolves on acknowledgment. A broker queues the payload for an offline device for at most `expirySeconds`. */
  readonly send: (device: string, payload: string, expirySeconds?: number) => Promise<void>
  /** Returns a problem if the target knows that the payload can never be sent. */
  readonly checkPayload?: (payload: string) => Problem | undefined
}
