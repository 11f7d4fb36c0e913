// Upper bounds for numbers that participants report. The bounds are generous but keep fleet-wide sums finite.

export const MAX_SAMPLES = 1e9

export const MAX_STEPS = 1e9

/** Largest absolute value of a loss, metric or norm. The squared difference of two float32 values is below 1e78. */
export const MAX_METRIC = 1e80
