// Recognizes training that is too brief for more than one thread. The number of threads never changes a result.
import type { FederatedRoundSpec } from '#crds/federated-round/federated-round.ts'
import { sumBy } from '#util/sum.ts'
import { countRows, type DeviceData } from './fleet/tables.ts'

/** The model's bytes times the rows that it sees: for example, 10 kB and 10,000 rows over all rounds. */
const BRIEF_WORK = 1e8

/** Whether these campaigns together train for less time than a further thread takes to start. */
export function isBrief(
  specs: readonly Pick<FederatedRoundSpec, 'rounds' | 'training'>[],
  modelBytes: number,
  devices: readonly DeviceData[],
): boolean {
  const rows = sumBy(devices, (data) => countRows(data))
  const epochs = sumBy(specs, ({ rounds = 1, training }) => rounds * (training?.epochs ?? 1))
  const decodesFiles = devices.some((data) => 'table' in data && 'folders' in data.table)
  return modelBytes * rows * epochs < BRIEF_WORK && !decodesFiles
}
