// Adapts a proposal to the built-in model.
import { getDeviation } from '#federation/coordinator/summary/moments.ts'
import { listNames } from '../columns/profile.ts'
import { poolNodes, toFixedScale } from '../columns/scales.ts'
import type { Target } from '../columns/target.ts'
import { type Decision, set } from '../decisions.ts'
import type { Draft } from '../proposal.ts'

export function describeBuiltIn(draft: Draft, target: Target): Decision[] {
  return [
    set('model.outputs.0.holds', target.classes ? 'Logits' : 'Values'),
    ...shareLabelScale(draft, target),
  ]
}

/**
 * In a forecast, the label is both an input and the output. Gives both the same fixed scale, so that the untrained
 * model predicts "no change". With `Standard` scaling, the two scales would differ slightly.
 */
function shareLabelScale({ model, rows }: Draft, { task, label, output }: Target): Decision[] {
  if (task !== 'forecast' || !label || !output.scale) return []
  const moments = poolNodes(label, rows.size)
  const place = listNames(model.inputs?.[0]?.columns ?? []).indexOf(label.name)
  if (!(getDeviation(moments) > 0) || place < 0) return []
  const scale = { type: 'Fixed' as const, fixed: toFixedScale(moments, 1) }
  const comment = 'The model adds a change to the last input, so the input needs the same scale.'
  return [set(`model.inputs.0.columns.${place}.scale`, scale), set('model.outputs.0.scale', scale, comment)]
}
