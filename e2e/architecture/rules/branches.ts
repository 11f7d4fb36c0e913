// Limits the branches per function. Unlike the rule `complexity`, it ignores `?.`, `??` and default values and counts
// a switch once, because they add no path that a reader must follow.
import type { Rule } from './rule.ts'

const BRANCHES = [
  'IfStatement',
  'ConditionalExpression',
  'LogicalExpression[operator!="??"]',
  'ForStatement',
  'ForInStatement',
  'ForOfStatement',
  'WhileStatement',
  'DoWhileStatement',
  'SwitchStatement',
  'CatchClause',
].join(', ')

export const branches: Rule = {
  meta: {
    type: 'suggestion',
    docs: { description: 'limit the branches of a function' },
    schema: [{ type: 'integer', minimum: 1 }],
    messages: {
      tooMany: 'This function has {{count}} branches; the maximum is {{max}}. Extract a function.',
    },
  },
  create(context) {
    const [max] = context.options as readonly [number]
    const outer: number[] = []
    let count = 0
    return {
      ':function': () => {
        outer.push(count)
        count = 0
      },
      [BRANCHES]: () => {
        count += 1
      },
      ':function:exit': (node) => {
        if (count > max) context.report({ node, messageId: 'tooMany', data: { count, max } })
        count = outer.pop() ?? 0
      },
    }
  },
}
