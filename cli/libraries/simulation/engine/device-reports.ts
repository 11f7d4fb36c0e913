// Collects what virtual devices report about themselves. A campaign's status forgets it once the campaign completes.
import type { ParticipantMessage } from '#federation/wire/generated/tributary.ts'
import { type DataReport, type SkipCounts, sumCounts } from '#federation/wire/reports/data-report.ts'

export interface DeviceWarning {
  readonly device: string
  readonly message: string
}

export class DeviceReports {
  /** Of all devices and rounds under a Rows guarantee. */
  readonly gradientNorms: number[] = []
  /** By device and reason. Only the first message is kept, because later ones differ only in details. */
  readonly #failures = new Map<string, DeviceWarning>()
  readonly #data = new Map<string, DataReport>()

  add(device: string, { kind }: ParticipantMessage): void {
    if (kind?.$case === 'evaluation' && kind.value.data) this.#data.set(device, kind.value.data)
    if (kind?.$case !== 'failure') return
    const { reason, message } = kind.value
    const key = `${device} ${reason}`
    if (!this.#failures.has(key)) this.#failures.set(key, { device, message: `${reason}: ${message}` })
  }

  /** Lists the devices that failed in any round. */
  listFailures(): DeviceWarning[] {
    return sortByDevice([...this.#failures.values()])
  }

  sumSkipped(): SkipCounts {
    return sumCounts([...this.#data.values()].map(({ skipped }) => skipped))
  }

  listNotes(): DeviceWarning[] {
    return sortByDevice(
      [...this.#data].flatMap(([device, { notes }]) => notes.map((message) => ({ device, message }))),
    )
  }
}

function sortByDevice(warnings: DeviceWarning[]): DeviceWarning[] {
  return warnings.sort((a, b) => Number(a.device > b.device) - Number(a.device < b.device))
}
