// Upper bounds for numbers reported by participants. They keep fleet-wide sums finite and are far above any real value.

export const MAX_SAMPLES = 1e9

export const MAX_STEPS = 1e9

/** Largest absolute value of a loss or metric. */
export const MAX_METRIC = 1e12
