// Limits of a TwinBatch. The collector stays within them, and the hub enforces them.

export const TWIN_LIMITS = {
  /** Updates and removals in one batch. */
  batch: 500,
  /** Numbers of a regression, or steps of a forecast. */
  values: 256,
  /** Classes with a probability. */
  candidates: 16,
  /** Characters of a class name or an actuator's payload. Longer ones are cut. */
  text: 256,
  actuators: 16,
} as const
