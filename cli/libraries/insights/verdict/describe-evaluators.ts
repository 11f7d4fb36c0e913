// Says what the evaluators have decided about a campaign's result, and what that means for its scores. Pure.
import type { ShownVerdict } from './verdict.ts'

const GATES = {
  Approved: "The result was published because it beats the base version on the evaluators' data.",
  NotImproved:
    "The result was not published, because it does not beat the base version on the evaluators' data.",
  NotCompared:
    'The result was not published, because the evaluators did not score both it and the base version.',
}

/** Whole sentences. */
export function describeDecisions({ choseRound, gate }: ShownVerdict['evaluators'] = {}): string[] {
  return [...(choseRound ? ["The evaluators' data chose the round."] : []), ...(gate ? [GATES[gate]] : [])]
}

export function listEvaluatorNotes(verdict: ShownVerdict): (string | false)[] {
  const { choseRound = false, gate, isPartial = false } = { ...verdict.evaluators }
  const isOnEvaluators = verdict.scoredOn === 'Evaluators'
  const scores =
    verdict.scoredOn === 'TestSet' ? "If the test set is the evaluators' data, its" : "The evaluators'"
  return [
    isOnEvaluators &&
      isPartial &&
      "The score is partial: an evaluator's is missing, or its data has changed.",
    (choseRound || gate === 'Approved') &&
      `${scores} scores are slightly optimistic, because that data selected the result.`,
  ]
}
