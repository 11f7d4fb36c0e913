// Detects that a round was evaluated on other samples than earlier rounds, so that their metrics are not comparable.
import type { Round } from '#federation/coordinator/campaign/round.ts'

type Evaluated = Pick<Round, 'evaluations'>

/**
 * Container trainers report no change, so each node's sample counts are compared too. A count of 0 is skipped,
 * because a trainer may evaluate only some rounds.
 */
export function hasHeldOutChanged(round: Evaluated, retained: readonly Evaluated[]): boolean {
  return [...round.evaluations.values()].some(({ participant, samples, heldOutChanged }) => {
    const differs = ({ evaluations }: Evaluated): boolean =>
      ![0, samples].includes(evaluations.get(participant)?.samples ?? 0)
    return heldOutChanged === true || (samples > 0 && retained.some(differs))
  })
}
