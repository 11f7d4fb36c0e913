// A sensor row: the unit that is stored, read by training and passed to actuators.
import type { Sensor } from './configuration.ts'

export interface Row {
  readonly sensor: string
  readonly device: string
  /** Unix milliseconds. If the row covers a step, this is the start of the step. */
  readonly timeMs: number
  /** In the order of the sensor's properties; null is a missing value. */
  readonly values: readonly (number | null)[]
  /** The row comes from queued or retained messages without timestamps. Such rows never drive an actuator. */
  readonly isQueued?: boolean
  /** Steps only: Unix time at which the newest reading arrived. Not stored with the row. */
  readonly heardMs?: number
  /** Cameras only. The row then has no values. */
  readonly frame?: Frame
}

export interface Frame {
  readonly jpeg: Uint8Array
  /** The class that the frame's topic names. */
  readonly label?: string | undefined
}

/** Metadata that the store needs for a step's row. */
export interface StepOrigin {
  /** Number of readings lost if the row cannot be stored. */
  readonly readings: number
  /** The values of the step's earlier row, if late readings were merged into it. */
  readonly replaces?: Row['values'] | undefined
}

export type RowListener = (row: Row, origin?: StepOrigin) => void

/** Returns the row's end time. An OPC UA row ends at its last reading, because the server may hang mid-step. */
export function getRowEndMs({ timeMs, heardMs }: Row, { opcua, stepSeconds = 0 }: Sensor): number {
  return opcua && heardMs !== undefined ? heardMs : timeMs + stepSeconds * 1000
}
