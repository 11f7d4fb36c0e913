/* Validates outputs[0].holds against the loss, the graph, and the output on test values. */
import { getLossActivation, type Loss, listLosses } from '../../configuration.ts'
import { assertEndingFits, contradictionError } from '../../data/declared-output.ts'
import { quote } from '../../graph/graph.ts'
import { ActivationMatcher } from '../../onnx/final-activation.ts'
import type { Discovered } from './discover.ts'
import { leavesUnitRange } from './output-probe.ts'
import type { PreparedModel } from './prepare.ts'

export async function checkDeclaredOutput(
  whole: PreparedModel,
  loss: Loss,
  discovered: Discovered,
): Promise<void> {
  const { holds, ownLoss } = whole.supervision ?? {}
  const output = ownLoss ? ownLoss.prediction?.name : whole.output
  if (!holds || output === undefined) return
  const isForClasses = getLossActivation(loss) !== undefined
  if (!ownLoss && isForClasses === (holds === 'Values')) {
    throw contradictionError(
      holds,
      `loss ${loss.type} is for ${isForClasses ? 'classes' : 'numbers'}`,
      `use ${listLosses(isForClasses ? 'Numbers' : 'Classes').join(', ')} or Model`,
    )
  }
  const ending = new ActivationMatcher(whole.nodes, discovered.constants).findFinalActivation(output)
  assertEndingFits(holds, output, ending)
  if (holds === 'Probabilities' && !ending && (await leavesUnitRange({ ...whole, output }, discovered))) {
    throw contradictionError(
      holds,
      `output ${quote(output)} leaves the range from 0 to 1 on test values`,
      'declare Logits, or let the model end in Softmax or Sigmoid',
    )
  }
}
