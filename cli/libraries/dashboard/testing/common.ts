// What the objects of the sample fleet have in common.
import type { EdgeModelStatus } from '#crds/edge-model/edge-model.ts'

type Condition = NonNullable<EdgeModelStatus['conditions']>[number]

export const NAMESPACE = 'roads'

/** Would run a script, load an image and end the report's data, if a page treated it as markup. */
export const MARKUP = '</script><img src="/x" onerror="document.title=1"><b id="injected">&amp;</b><!--'
export const LONG_NAME = `very-long-${'x'.repeat(53)}`

const START_MS = Date.now()

export function ago(seconds: number): string {
  return new Date(START_MS - 1000 * seconds).toISOString().replace(/\.\d+Z$/, 'Z')
}

export function condition(type: string, isTrue: boolean, reason: string, message = ''): Condition {
  const status = isTrue ? 'True' : 'False'
  return { type, status, reason, message, lastTransitionTime: ago(420), observedGeneration: 1 }
}

export function nodeName(index: number): string {
  return `gateway-${String(index).padStart(5, '0')}`
}
