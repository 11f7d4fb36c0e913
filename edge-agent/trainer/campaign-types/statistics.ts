// A Statistics task: the node counts the values of a table's columns.
import { TrainingFailure } from '#federation/wire/training-failures.ts'
import { computeStatistics } from '../statistics/compute-statistics.ts'
import type { NodeType } from './node-type.ts'

export const countStatistics: NodeType = ({ readData, onRead }) => ({
  async computeStatistics({ device, request }) {
    const data = await readData(device)
    if ('divide' in data) {
      await data.close?.()
      throw new TrainingFailure(
        'DatasetMismatch',
        'a Statistics task counts the columns of a table, but the data set has images or audio; name a table in spec.dataset',
      )
    }
    const result = computeStatistics(data, request)
    onRead?.(result.data)
    return { ...result, metrics: {} }
  },
})
