// Rejects code that matches, splits, searches or compares a message, because rewording the message would break it.
// The rule has no types, so it recognizes a message by its name, and follows constants that are derived from one.
import type { Rule } from './rule.ts'

type Context = Parameters<NonNullable<Rule['create']>>[0]
type Visitor = ReturnType<NonNullable<Rule['create']>>
type Call = Parameters<NonNullable<Visitor['CallExpression']>>[0]
type Node = Parameters<Context['sourceCode']['getScope']>[0]

const MESSAGE_NAME = /^(message|note|warning|detail)$|[a-z](Message|Note|Warning|Rejection)$/
const ERROR_NAME = /^(error|cause|problem)$/
const SEARCHES = /^(includes|startsWith|endsWith|indexOf|lastIndexOf|search|match(All)?|split|replace(All)?)$/
const MATCHES = /^(test|exec)$/
const CONVERSIONS = /^(trim|toLowerCase|toUpperCase|slice)$/

function getName(node: Node | undefined): string {
  if (node?.type === 'MemberExpression') return node.computed ? '' : getName(node.property)
  return node?.type === 'Identifier' ? node.name : ''
}

function findInitializer(node: Node, context: Context): Node | undefined {
  let scope: ReturnType<Context['sourceCode']['getScope']> | null = context.sourceCode.getScope(node)
  while (scope && !scope.set.has(getName(node))) scope = scope.upper
  const definition = scope?.set.get(getName(node))?.defs[0]?.node
  if (definition?.type !== 'VariableDeclarator' || definition.id.type !== 'Identifier') return undefined
  return definition.init && definition.end <= node.start ? definition.init : undefined
}

function returnsMessage({ callee, arguments: [first] }: Call, context: Context): boolean {
  if (callee.type === 'MemberExpression')
    return CONVERSIONS.test(getName(callee)) && isMessage(callee.object, context)
  const name = getName(callee)
  return name === 'getErrorMessage' || (name === 'String' && ERROR_NAME.test(getName(first)))
}

function isMessage(node: Node | undefined, context: Context): boolean {
  if (MESSAGE_NAME.test(getName(node))) return true
  switch (node?.type) {
    case 'Identifier':
      return isMessage(findInitializer(node, context), context)
    case 'ChainExpression':
      return isMessage(node.expression, context)
    case 'LogicalExpression':
      return isMessage(node.left, context)
    case 'CallExpression':
      return returnsMessage(node, context)
    default:
      return false
  }
}

/** Comparing a message with the empty string or with another message does not depend on its wording. */
function isFixedText(node: Node): boolean {
  if (node.type === 'Literal') return typeof node.value === 'string' && node.value !== ''
  return node.type === 'TemplateLiteral' || /^[A-Z][A-Z_]+$/.test(getName(node))
}

export const noMessageParsing: Rule = {
  meta: {
    type: 'problem',
    messages: {
      parsed:
        "Do not parse a message; give its error or problem typed details. A released program's messages are parsed " +
        "in released-messages.ts, and a third party's need a disable comment.",
    },
  },
  create(context) {
    const report = (node: Node): void => context.report({ node, messageId: 'parsed' })
    return {
      CallExpression: ({ callee, arguments: [first] }) => {
        if (callee.type !== 'MemberExpression') return
        const isText = isMessage(callee.object, context) || ERROR_NAME.test(getName(callee.object))
        const method = getName(callee)
        if (SEARCHES.test(method) ? isText : MATCHES.test(method) && isMessage(first, context))
          report(callee.property)
      },
      BinaryExpression: (node) => {
        const [text, other] = isFixedText(node.left) ? [node.left, node.right] : [node.right, node.left]
        if (/^[!=]==$/.test(node.operator) && isFixedText(text) && isMessage(other, context)) report(node)
      },
      SwitchStatement: ({ discriminant }) => {
        if (isMessage(discriminant, context)) report(discriminant)
      },
    }
  },
}
