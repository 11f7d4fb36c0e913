/* The persistence baseline predicts that congestion in ten minutes will equal that of the last five minutes. */
import type { Samples } from '#training/index.ts'

import { HISTORY_MINUTES, classifyCongestion } from './level.ts'

const LAST_MINUTES = 5

/** Series 0 is the segment's speed and series 1 its density; see SERIES in samples.ts. */
export function persistence({ x, count }: Samples): Int32Array {
  const size = x.length / count
  return Int32Array.from({ length: count }, (_, sample) => {
    const [start, end] = [HISTORY_MINUTES - LAST_MINUTES, HISTORY_MINUTES]
    const speed = x.subarray(sample * size + start, sample * size + end)
    const density = x.subarray(sample * size + HISTORY_MINUTES + start, sample * size + HISTORY_MINUTES + end)
    return classifyCongestion(speed, density)
  })
}
