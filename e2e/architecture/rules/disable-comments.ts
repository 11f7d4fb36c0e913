// Checks the comments that disable and enable rules. Each names its rules and gives a reason, and each disabled range
// has its own end. oxlint itself reports the comments that suppress nothing.
import type { Rule } from './rule.ts'

const DIRECTIVE = /^\s*(?:es|ox)lint-(disable-next-line|disable-line|disable|enable)(?:\s|$)(.*)/s

interface Directive {
  readonly kind: string
  readonly rules: readonly string[]
  readonly reason: string
  readonly line: number
}

interface Problem {
  readonly line: number
  readonly message: string
}

function parse(text: string, line: number): Directive[] {
  const [, kind, rest = ''] = DIRECTIVE.exec(text) ?? []
  if (kind === undefined) return []
  const [names = '', reason = ''] = rest.split(/(?:^|\s)-{2,}\s/)
  return [{ kind, rules: names.match(/[^\s,]+/g) ?? [], reason: reason.trim(), line }]
}

function checkText({ rules, reason, line }: Directive): Problem[] {
  return [
    ...(rules.length === 0 ? [{ line, message: 'must name its rules' }] : []),
    ...(reason === '' ? [{ line, message: 'must give a reason after " -- "' }] : []),
  ]
}

function checkRanges(directives: readonly Directive[]): Problem[] {
  const problems: Problem[] = []
  const disabledAt = new Map<string, number>()
  for (const { kind, rules, line } of directives) {
    if (kind === 'enable') {
      const starts = new Set(rules.map((rule) => disabledAt.get(rule)))
      if (starts.has(undefined)) problems.push({ line, message: 'enables a rule that is not disabled' })
      else if (starts.size > 1) problems.push({ line, message: 'must end only one disabled range' })
      for (const rule of rules) disabledAt.delete(rule)
      continue
    }
    if (rules.some((rule) => disabledAt.has(rule)))
      problems.push({ line, message: 'disables a rule that is already disabled' })
    if (kind === 'disable') for (const rule of rules) disabledAt.set(rule, line)
  }
  for (const [rule, line] of disabledAt)
    problems.push({ line, message: `needs a later comment that enables ${rule}` })
  return problems
}

export const disableComments: Rule = {
  create: (context) => ({
    Program: () => {
      if (!context.sourceCode.text.includes('lint-')) return
      const directives = context.sourceCode
        .getAllComments()
        .flatMap(({ value, loc }) => parse(value, loc.start.line))
      // Report on line 1, so that later disable comments cannot suppress the report. Use line 2 if line 1 is disabled.
      const isFirstDisabled = directives.some(({ kind, line }) => kind === 'disable-line' && line === 1)
      const loc = { line: isFirstDisabled ? 2 : 1, column: 0 }
      for (const { line, message } of [...directives.flatMap(checkText), ...checkRanges(directives)])
        context.report({ loc, message: `The comment in line ${line} ${message}.` })
    },
  }),
}
