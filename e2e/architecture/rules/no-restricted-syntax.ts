// Reports each node that matches one of the selectors in the rule's options.
import type { Rule } from './rule.ts'

export type Restriction = Readonly<Record<'selector' | 'message', string>>

interface Node {
  range: [number, number]
}

export const noRestrictedSyntax: Rule = {
  meta: { schema: { type: 'array', items: { type: 'object', required: ['selector', 'message'] } } },
  create: (context) =>
    Object.fromEntries(
      (context.options as readonly Restriction[]).map(({ selector, message }) => [
        selector,
        (node: Node) => context.report({ node, message }),
      ]),
    ),
}
