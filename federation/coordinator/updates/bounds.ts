// Upper bounds for numbers reported by participants. They keep fleet-wide sums finite and are far above any real value.

/** Maximum samples in an update or evaluation. */
export const MAXIMUM_SAMPLES = 1e9

/** Maximum optimizer steps in an update. */
export const MAXIMUM_STEPS = 1e9

/** Largest absolute value of a loss or metric. */
export const MAXIMUM_METRIC = 1e12
