// Remembers the trainers' failures during a run, because a status drops a node's reason once the node recovers.
import type { TrainerRecord } from '#local/pods/trainers.ts'
import type { FederatedRoundResource } from '#operator/runtime/custom-resources.ts'

type Campaign = Pick<FederatedRoundResource, 'metadata' | 'status'>

/** A trainer that hangs in the last round is only ever Late. */
const INCIDENT = /^(Trainer|TrainingDiverged$|Late$)/

export class TrainerIncidents {
  /** By campaign UID and node. */
  readonly #reasons = new Map<string, Set<string>>()

  add({ metadata: { uid = '' }, status }: Campaign): void {
    for (const { node, reason } of status?.participants ?? []) {
      const key = `${uid}/${node}`
      if (INCIDENT.test(reason)) this.#reasons.getOrInsertComputed(key, () => new Set<string>()).add(reason)
    }
  }

  format({ metadata }: Campaign, records: readonly TrainerRecord[]): string[] {
    const lines = records
      .filter(({ campaignUid }) => campaignUid === metadata.uid)
      .flatMap(({ campaignUid, node, log, replacements = 0 }) => {
        const reasons = this.#reasons.get(`${campaignUid}/${node}`)
        if (!reasons) return []
        const replaced =
          replacements === 0 ? '' : `; replaced ${replacements === 1 ? 'once' : `${replacements} times`}`
        return [`  ${node}: ${[...reasons].join(', ')}${replaced}; see ${log}`]
      })
    return lines.length === 0
      ? []
      : [`\nTrainers of ${metadata.name} that had problems during the run:`, ...lines.sort()]
  }
}
