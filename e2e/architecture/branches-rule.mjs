// ESLint rule that limits the branches per function. Unlike ESLint's `complexity`, it ignores `?.`, `??` and default
// values and counts a switch once, because they add no path that a reader must follow.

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

export const branchesRule = {
  meta: {
    type: 'suggestion',
    docs: { description: 'limit the branches of a function' },
    schema: [{ type: 'integer', minimum: 1 }],
    messages: {
      tooMany: 'This function has {{count}} branches; the maximum is {{max}}. Extract a function.',
    },
  },
  create(context) {
    const [max] = context.options
    const counts = []
    return {
      ':function': () => counts.push(0),
      [BRANCHES]: () => {
        if (counts.length > 0) counts[counts.length - 1] += 1
      },
      ':function:exit': (node) => {
        const count = counts.pop()
        if (count > max) context.report({ node, messageId: 'tooMany', data: { count, max } })
      },
    }
  },
}
